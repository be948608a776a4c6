import io.confluent.parallelconsumer.PCRetriableException;
import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * SERVERS TOPIC GROUP [N]: Parallel Consumer prints the records that it finishes, until standard
 * input ends. It never finishes the offsets that are multiples of N.
 */
public final class ParallelJob {
    public static void main(String[] args) throws Exception {
        var consumer = new KafkaConsumer<>(Map.<String, Object>of(
            "bootstrap.servers", args[0], "group.id", args[2], "enable.auto.commit", false,
            "auto.offset.reset", "earliest", "isolation.level", "read_committed"),
            new StringDeserializer(), new StringDeserializer());
        var processor = ParallelStreamProcessor.createEosStreamProcessor(
            ParallelConsumerOptions.<String, String>builder().consumer(consumer)
                .ordering(ParallelConsumerOptions.ProcessingOrder.UNORDERED)
                .commitMode(ParallelConsumerOptions.CommitMode.PERIODIC_CONSUMER_SYNC)
                .commitInterval(Duration.ofMillis(200)).build());
        processor.subscribe(List.of(args[1]));
        processor.poll(record -> {
            if (args.length > 3 && record.offset() % Integer.parseInt(args[3]) == 0)
                throw new PCRetriableException("not yet");
            System.out.println(record.value());
        });
        System.in.readAllBytes();
        processor.closeDontDrainFirst();
        System.exit(0);
    }
}
