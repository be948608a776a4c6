import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Kafka's own clients, for tests in another language. Reads one command per line, and answers each
 * with a line that begins with "ok" or "error". Ends with its input, without closing its producers.
 */
public final class Helper {
    final String bootstrap;
    final Map<String, Load> loads = new HashMap<>();
    final Map<String, KafkaProducer<byte[], byte[]>> committing = new HashMap<>();
    KafkaProducer<byte[], byte[]> plain, attempting;
    Topics topics;
    Scenario scenario;
    Bank bank;

    Helper(String bootstrap) {
        this.bootstrap = bootstrap;
        topics = new Topics(Admin.create(Map.of("bootstrap.servers", bootstrap)));
    }

    public static void main(String[] args) throws Exception {
        Helper helper = new Helper(args[0]);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line = in.readLine(); line != null; line = in.readLine())
            System.out.println(helper.answer(line.split(" ")));
        Runtime.getRuntime().halt(0); // closing would abort transactions that are to stay open
    }

    String answer(String[] words) {
        try {
            return "ok " + run(words[0], Arrays.asList(words).subList(1, words.length));
        } catch (Exception e) {
            Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
            return "error " + cause.toString().replace('\n', ' ');
        }
    }

    String run(String command, List<String> words) throws Exception {
        switch (command) {
        case "scenario": return scenario(words);
        case "read": return read(words, 1 << 20);
        case "read-at-once": return read(words, 50 << 20);
        case "send": return send(words);
        case "send-key": return sendKey(words.get(0), words.get(1));
        case "send-large": return sendLarge(words.get(0), integer(words.get(1)));
        case "open": return open(partition(words, 0), integer(words.get(2)));
        case "open-old": return openOld(words.get(0), partition(words, 1));
        case "overlap": return overlap(partition(words, 0));
        case "abort-twice": return abortTwice(partition(words, 0));
        case "attempt": return attempt(words);
        case "attempt-end":
            if (words.get(0).equals("commit"))
                attempting.commitTransaction();
            else
                attempting.abortTransaction();
            return "";
        case "fill": return fill(words.get(0), integer(words.get(1)), integer(words.get(2)));
        case "load": return load(words);
        case "loaded": return loaded(words.get(0));
        case "unload": return unload(words.get(0));
        case "commit": return commit(words.get(0), partition(words, 1), number(words.get(3)));
        case "commit-open":
            return commitOpen(words.get(0), partition(words, 1), number(words.get(3)));
        case "commit-groups": return commitGroups(words);
        case "acls": return Acls.create(topics.admin, words);
        case "delete-acls": return Acls.delete(topics.admin, words);
        case "commit-end": return commitEnd(words.get(0));
        case "await-markers":
            Propagation.awaitMarkers(topics.admin);
            return "";
        case "bytes-out": return Metric.bytesOut(integer(words.get(0)), words.get(1));
        case "request-timeout": return requestTimeout(words);
        case "member": return Member.start(bootstrap, words);
        case "open-bank":
            bank = new Bank(this, words);
            return "";
        case "bank": return bank.run(words.get(0));
        default: return topics.run(command, words);
        }
    }

    /** MS [N]: how long the admin client waits for a broker, which may be suspended. After such a
     *  wait it may start again from a bootstrap server, and if that one is suspended, it can stay
     *  there for minutes. With N, it has only the Nth of them. */
    String requestTimeout(List<String> words) {
        int ms = integer(words.get(0));
        String servers =
            words.size() > 1 ? bootstrap.split(",")[integer(words.get(1)) - 1] : bootstrap;
        topics.admin.close();
        topics = new Topics(Admin.create(Map.of(
            "bootstrap.servers", servers, "request.timeout.ms", ms,
            "default.api.timeout.ms", 2 * ms)));
        return "";
    }

    interface Task {
        void run() throws Exception;
    }

    /** Runs a task in a new thread, and again whenever it has ended or failed. */
    static void repeat(Task task) {
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(() -> {
            try {
                task.run();
            } catch (Exception e) {
                System.err.println(e);
            }
        }, 0, 300, TimeUnit.MILLISECONDS);
    }

    static int integer(String word) {
        return Integer.parseInt(word);
    }

    static long number(String word) {
        return Long.parseLong(word);
    }

    static TopicPartition partition(List<String> words, int at) {
        return new TopicPartition(words.get(at), integer(words.get(at + 1)));
    }

    /** begin SEED: answers half way, and continues. end: answers when it has finished. commit. */
    String scenario(List<String> words) throws Exception {
        switch (words.get(0)) {
        case "begin":
            scenario = new Scenario(bootstrap, number(words.get(1)));
            scenario.firstHalf();
            scenario.start();
            return "";
        case "end":
            scenario.end();
            break;
        default:
            scenario.commitOpen();
        }
        Propagation.awaitMarkers(topics.admin);
        return "";
    }

    /** LEVEL FILE TOPIC... */
    String read(List<String> words, int fetchBytes) throws Exception {
        Reader.read(bootstrap, words.get(0), Path.of(words.get(1)), words.subList(2, words.size()),
                    fetchBytes);
        return "";
    }

    /** TOPIC PARTITION FIRST COUNT BYTES: the numbers from FIRST on, padded to BYTES.
     *  Answers with the offset of the last. */
    String send(List<String> words) throws Exception {
        long first = number(words.get(2)), count = number(words.get(3)), offset = -1;
        String fill = ".".repeat(integer(words.get(4)));
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (long i = first; i < first + count; i++) {
            Future<RecordMetadata> one = plain().send(new ProducerRecord<>(
                words.get(0), integer(words.get(1)), null,
                bytes((i + fill).substring(0, fill.length()))));
            if (one.isDone())
                one.get(); // without the topic, each further record would block for a minute
            sent.add(one);
        }
        for (Future<RecordMetadata> each : sent)
            offset = each.get().offset();
        return Long.toString(offset);
    }

    /** An idempotent producer may delay a batch of a new topic for ever. */
    KafkaProducer<byte[], byte[]> plain() {
        plain = plain != null ? plain : open(Map.of("linger.ms", 5, "enable.idempotence", false));
        return plain;
    }

    /** One record, in a batch of its own. */
    String sendKey(String topic, String key) throws Exception {
        return "" + plain().send(new ProducerRecord<>(topic, bytes(key), bytes(key))).get().offset();
    }

    /** Some records in a transaction that stays open. */
    String open(TopicPartition partition, int count) {
        KafkaProducer<byte[], byte[]> producer = open(Map.of(
            "transactional.id", "open-" + partition, "transaction.timeout.ms", 900_000));
        producer.initTransactions();
        producer.beginTransaction();
        for (int i = 0; i < count; i++)
            producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null,
                                               bytes("open:" + i)));
        producer.flush();
        return "";
    }

    /** NAME TOPIC PARTITION: a record of an hour ago, in a transaction that stays open until
     *  commit-end NAME. */
    String openOld(String name, TopicPartition partition) throws Exception {
        KafkaProducer<byte[], byte[]> producer =
            open(Map.of("transactional.id", name, "transaction.timeout.ms", 900_000));
        committing.put(name, producer);
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(partition.topic(), partition.partition(),
                                           System.currentTimeMillis() - 3_600_000, null,
                                           bytes("old"))).get();
        return "";
    }

    /** A transaction that commits, while another one, begun inside it, stays open. */
    String overlap(TopicPartition partition) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer =
                 open(Map.of("transactional.id", "overlap-" + partition))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null,
                                               bytes("first"))).get();
            open(partition, 1);
            producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null,
                                               bytes("second"))).get();
            producer.commitTransaction();
        }
        Propagation.awaitMarkers(topics.admin);
        return "";
    }

    /** Two aborted transactions of one producer, of 1 and of 4 records, each a batch of its own. */
    String abortTwice(TopicPartition partition) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer =
                 open(Map.of("transactional.id", "twice-" + partition))) {
            producer.initTransactions();
            for (int count : new int[] {1, 4}) {
                producer.beginTransaction();
                for (int i = 0; i < count; i++)
                    producer.send(new ProducerRecord<>(partition.topic(), partition.partition(),
                                                       null, bytes("aborted:" + i))).get();
                producer.abortTransaction();
            }
        }
        return "";
    }

    /** TOPIC PARTITIONS NUMBER COUNT HOW: a transaction with COUNT records in each partition. It
     *  commits at "once", or aborts and is retried with the "same" timestamps, "later", or "never",
     *  or stays "open" until attempt-end. */
    String attempt(List<String> words) throws Exception {
        if (attempting == null) {
            attempting = open(Map.of("transactional.id", "attempts"));
            attempting.initTransactions();
        }
        String how = words.get(4);
        long time = System.currentTimeMillis();
        if (how.equals("open")) {
            sendAttempt(words, time);
            return "";
        }
        if (!how.equals("once")) {
            sendAttempt(words, time);
            attempting.abortTransaction();
        }
        if (!how.equals("never")) {
            sendAttempt(words, how.equals("later") ? time + 1 : time);
            attempting.commitTransaction();
        }
        return "";
    }

    void sendAttempt(List<String> words, long time) {
        attempting.beginTransaction();
        for (int partition = 0; partition < integer(words.get(1)); partition++)
            for (int i = 0; i < integer(words.get(3)); i++)
                attempting.send(new ProducerRecord<>(words.get(0), partition, time, bytes("k" + i),
                                                     bytes(partition + ":" + words.get(2))));
        attempting.flush();
    }

    /** The same records of 100 bytes in every cluster: in each partition, one a millisecond. */
    String fill(String topic, int partitions, int count) throws Exception {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (KafkaProducer<byte[], byte[]> producer = open(Map.of(
                 "linger.ms", 50, "enable.idempotence", false,
                 "max.in.flight.requests.per.connection", 1))) {
            for (int partition = 0; partition < partitions; partition++)
                for (int i = 0; i < count; i++) {
                    byte[] value = Arrays.copyOf(bytes(partition + ":" + i), 100);
                    Future<RecordMetadata> last = producer.send(new ProducerRecord<>(
                        topic, partition, 1_700_000_000_000L + i, null, value));
                    if (i == count - 1)
                        sent.add(last);
                }
            for (Future<RecordMetadata> each : sent)
                each.get();
        }
        return "";
    }

    String sendLarge(String topic, int size) throws Exception {
        byte[] value = new byte[size];
        Arrays.fill(value, (byte) 'x');
        try (KafkaProducer<byte[], byte[]> producer =
                 open(Map.of("max.request.size", size + 1000, "buffer.memory", 2L * size))) {
            return "" + producer.send(new ProducerRecord<>(topic, 0, null, value)).get().offset();
        }
    }

    KafkaProducer<byte[], byte[]> open(Map<String, Object> configs) {
        Map<String, Object> all = new HashMap<>(configs);
        all.put("bootstrap.servers", bootstrap);
        return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** NAME TOPIC PARTITIONS COUNT MOST PACE SEED LOG */
    String load(List<String> words) {
        Load load = new Load(bootstrap, words.get(0), words.get(1), integer(words.get(2)),
                             number(words.get(3)), integer(words.get(4)), integer(words.get(5)),
                             number(words.get(6)), Path.of(words.get(7)));
        loads.put(words.get(0), load);
        load.start();
        return "";
    }

    /** The number of acknowledged records, and whether the producer is still running. */
    String loaded(String name) throws Exception {
        Load load = loads.get(name);
        if (load.failure != null)
            throw load.failure;
        return load.acknowledged + " " + load.isAlive();
    }

    String unload(String name) throws Exception {
        Load load = loads.get(name);
        load.ending = true;
        load.join();
        return loaded(name);
    }

    KafkaConsumer<byte[], byte[]> consumer(String group) {
        return new KafkaConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", group),
                                   new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /** GROUP TOPIC PARTITION OFFSET, as a consumer commits it. */
    String commit(String group, TopicPartition partition, long offset) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(group)) {
            consumer.assign(List.of(partition));
            consumer.commitSync(Map.of(partition,
                                       new OffsetAndMetadata(offset, Optional.empty(), "")));
        }
        return "";
    }

    /** PREFIX FIRST COUNT TOPIC PARTITIONS OFFSET STEP: group PREFIX + i commits
     *  OFFSET + i * STEP. */
    String commitGroups(List<String> words) throws Exception {
        List<Future<Void>> sent = new ArrayList<>();
        int first = integer(words.get(1)), end = first + integer(words.get(2));
        for (int i = first; i < end; i++) {
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            for (int partition = 0; partition < integer(words.get(4)); partition++)
                offsets.put(new TopicPartition(words.get(3), partition),
                            new OffsetAndMetadata(number(words.get(5)) + i * number(words.get(6))));
            sent.add(topics.admin.alterConsumerGroupOffsets(words.get(0) + i, offsets).all());
            if (sent.size() > 100)
                sent.remove(0).get();
        }
        for (Future<Void> each : sent)
            each.get();
        return "";
    }

    /** GROUP TOPIC PARTITION OFFSET, in a transaction that stays open until commit-end GROUP. */
    String commitOpen(String group, TopicPartition partition, long offset) {
        KafkaProducer<byte[], byte[]> producer =
            open(Map.of("transactional.id", "of-" + group, "transaction.timeout.ms", 900_000));
        committing.put(group, producer);
        producer.initTransactions();
        producer.beginTransaction();
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(group)) {
            producer.sendOffsetsToTransaction(
                Map.of(partition, new OffsetAndMetadata(offset, Optional.empty(), "")),
                consumer.groupMetadata());
        }
        return "";
    }

    String commitEnd(String group) {
        try (KafkaProducer<byte[], byte[]> producer = committing.remove(group)) {
            producer.commitTransaction();
        }
        return "";
    }
}
