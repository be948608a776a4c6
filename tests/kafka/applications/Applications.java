import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Repartitioned;

/**
 * BOOTSTRAP TOPIC FOLDER: reads the topic in the streams group "app", through a repartition topic,
 * and in the share group "queue", until its input ends.
 */
public final class Applications {
    public static void main(String[] args) throws Exception {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(args[1], Consumed.with(Serdes.String(), Serdes.String()))
            .selectKey((key, value) -> value)
            .repartition(Repartitioned.with(Serdes.String(), Serdes.String()).withName("keyed"))
            .foreach((key, value) -> {});
        Properties properties = new Properties();
        properties.putAll(Map.of(
            "bootstrap.servers", args[0], "application.id", "app", "group.protocol", "streams",
            "state.dir", args[2], "commit.interval.ms", 100, "application.server", "127.0.0.1:1",
            "repartition.purge.interval.ms", Long.MAX_VALUE));
        KafkaStreams streams = new KafkaStreams(builder.build(), properties);
        streams.start();
        Thread queue = new Thread(() -> share(args[0], args[1]));
        queue.setDaemon(true);
        queue.start();
        System.in.readAllBytes();
        streams.close(CloseOptions.groupMembershipOperation(
            CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
    }

    static void share(String bootstrap, String topic) {
        var consumer = new KafkaShareConsumer<>(
            Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", "queue"),
            new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        while (true)
            consumer.poll(Duration.ofSeconds(1));
    }
}
