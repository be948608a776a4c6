import java.time.Instant;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Commits transactions of one record until it is killed: HOST:PORT TOPIC PER-SECOND. Prints the
 *  offset of each record, and when its commit began, as bench/arrival.h does. */
public final class Committer {
    public static void main(String[] args) throws Exception {
        Properties properties = new Properties();
        properties.put("bootstrap.servers", args[0]);
        properties.put("transactional.id", "bench");
        properties.put("linger.ms", "0");
        long interval = 1_000_000_000L / Integer.parseInt(args[2]);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                 properties, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            while (true) {
                long next = System.nanoTime() + interval;
                commit(producer, args[1]);
                while (System.nanoTime() < next)
                    LockSupport.parkNanos(next - System.nanoTime());
            }
        }
    }

    static void commit(KafkaProducer<byte[], byte[]> producer, String topic) throws Exception {
        producer.beginTransaction();
        long offset = producer.send(new ProducerRecord<>(topic, new byte[100])).get().offset();
        Instant began = Instant.now();
        producer.commitTransaction();
        System.out.println(
            String.format("%d %d.%09d", offset, began.getEpochSecond(), began.getNano()));
    }
}
