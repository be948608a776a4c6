import java.io.FileOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;

/**
 * The producers of ledger/. A transaction moves amounts between accounts; in each topic its
 * values TRANSACTION:AMOUNT:PADDING add up to 0. The journal is not buffered, so it survives a
 * kill, and has all records of a transaction before its commit is requested:
 *
 *   sent TOPIC PARTITION OFFSET TIMESTAMP KEY VALUE
 *   state TRANSACTION STATE
 *   note VALUE                  is about to be sent to the topic "unclean"
 */
final class Bank {
    static final int ACCOUNTS = 12;
    static final int TELLERS = 3;
    static final Map<String, Integer> PARTITIONS =
        Map.of("ledger", 4, "trimmed", 2, "compacted", 2);

    final Helper helper;
    final String name;
    final Random seeds;
    final FileOutputStream journal;
    final KafkaProducer<byte[], byte[]> plain;
    int numbers;

    /** NAME SEED JOURNAL; each process needs another name. */
    Bank(Helper helper, List<String> words) throws IOException {
        this.helper = helper;
        name = words.get(0);
        seeds = new Random(Helper.number(words.get(1)));
        journal = new FileOutputStream(words.get(2));
        plain = helper.open(Map.of("enable.idempotence", false, "request.timeout.ms", 5000));
    }

    synchronized String nextId() {
        return name + "." + numbers++;
    }

    synchronized void log(String line) throws IOException {
        journal.write(Helper.bytes(line + "\n"));
    }

    String run(String command) throws Exception {
        switch (command) {
        case "work" -> work();
        case "note" -> note().get();
        default -> once(command);
        }
        return "";
    }

    /** The tellers have the same transactional ids in each process. */
    void work() {
        for (int i = 0; i < TELLERS; i++) {
            String id = "teller-" + i;
            Random random = new Random(seeds.nextLong());
            Helper.repeat(() -> {
                try (Teller teller = new Teller(id, random, 15_000)) {
                    teller.work();
                }
            });
        }
        Helper.repeat(this::note);
    }

    /** Not in a transaction: if an unclean election lost its marker, it would never end. */
    Future<RecordMetadata> note() throws IOException {
        String value = nextId();
        log("note " + value);
        return plain.send(
            new ProducerRecord<>("unclean", 0, Helper.bytes("note"), Helper.bytes(value)));
    }

    /** One transaction with all accounts. An "abandoned" one stays open until it times out. */
    void once(String ending) throws Exception {
        Random random = new Random(seeds.nextLong());
        int timeout = ending.equals("committed") ? 30_000 : 5000;
        try (Teller teller = new Teller(nextId(), random, timeout)) {
            teller.producer.initTransactions();
            teller.begin(ACCOUNTS);
            switch (ending) {
            case "committed" -> teller.commit();
            case "aborted" -> teller.abort();
            case "fenced" -> teller.commitFenced();
            default -> teller.state(ending);
            }
        }
    }

    final class Teller implements AutoCloseable {
        final String id;
        final Random random;
        final KafkaProducer<byte[], byte[]> producer;
        String transaction;

        Teller(String id, Random random, int timeout) {
            this.id = id;
            this.random = random;
            producer = helper.open(Map.of(
                "transactional.id", id, "transaction.timeout.ms", timeout,
                "request.timeout.ms", 5000, "delivery.timeout.ms", 15_000, "max.block.ms", 15_000,
                "compression.type", Scenario.CODECS[random.nextInt(Scenario.CODECS.length)]));
        }

        void work() throws Exception {
            producer.initTransactions();
            while (true) {
                begin(2 + random.nextInt(4));
                Thread.sleep(random.nextInt(300));
                if (random.nextInt(4) == 0)
                    move(2); // more batches, after those of other producers
                if (random.nextInt(4) == 0)
                    abort();
                else
                    commit();
                Thread.sleep(random.nextInt(300));
            }
        }

        void state(String state) throws IOException {
            log("state " + transaction + " " + state);
        }

        void begin(int accounts) throws Exception {
            transaction = nextId();
            state("unfinished");
            producer.beginTransaction();
            move(accounts);
        }

        void move(int accounts) throws Exception {
            List<String> contents = new ArrayList<>();
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            int first = random.nextInt(ACCOUNTS), total = 0;
            for (int i = 0; i < accounts; i++) {
                int account = (first + i) % ACCOUNTS;
                int amount = i == accounts - 1 ? -total : 1 + random.nextInt(1000);
                total += amount;
                // compaction must keep a record whose key is used only once
                boolean isUnique = accounts < ACCOUNTS && random.nextInt(3) == 0;
                String key = "account-" + account + (isUnique ? "/" + nextId() : "");
                String value = transaction + ":" + amount + ":" + "x".repeat(random.nextInt(80));
                // the answer to a batch that was sent twice has only the batch's last timestamp
                long now = System.currentTimeMillis();
                PARTITIONS.forEach((topic, partitions) -> {
                    contents.add(now + " " + key + " " + value);
                    sent.add(producer.send(new ProducerRecord<>(
                        topic, account % partitions, now, Helper.bytes(key), Helper.bytes(value))));
                });
            }
            for (int i = 0; i < sent.size(); i++) {
                RecordMetadata at = sent.get(i).get();
                log("sent " + at.topic() + " " + at.partition() + " " + at.offset() + " "
                    + contents.get(i));
            }
        }

        void commit() throws IOException {
            state("unanswered");
            producer.commitTransaction();
            state("committed");
        }

        void abort() throws IOException {
            producer.abortTransaction();
            state("aborted");
        }

        void commitFenced() throws IOException {
            try (Teller successor = new Teller(id, random, 5000)) {
                successor.producer.initTransactions();
            }
            try {
                commit();
            } catch (KafkaException expected) {
                state("fenced");
            }
        }

        /** Does not abort an open transaction. */
        @Override
        public void close() {
            producer.close(Duration.ZERO);
        }
    }
}
