import java.io.FileOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Kafka's consumer in a group. It writes records as Reader does, and commits after that. */
final class Member {
    /** FILE TOPIC,TOPIC... NAME=VALUE... */
    static String start(String bootstrap, List<String> words) throws IOException {
        FileOutputStream out = new FileOutputStream(words.get(0));
        Map<String, Object> configs = new HashMap<>(Map.of(
            "bootstrap.servers", bootstrap, "isolation.level", "read_committed",
            "auto.offset.reset", "earliest", "enable.auto.commit", false));
        for (String setting : words.subList(2, words.size()))
            configs.put(setting.split("=")[0], setting.split("=")[1]);
        Helper.repeat(() -> consume(configs, List.of(words.get(1).split(",")), out));
        return "";
    }

    static void consume(Map<String, Object> configs, List<String> topics, FileOutputStream out)
        throws Exception {
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                 configs, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(topics);
            while (true) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1)))
                    out.write(Helper.bytes(Reader.line(record)));
                consumer.commitAsync((offsets, failure) -> {}); // the next one includes it
                Thread.sleep(1500);
            }
        }
    }
}
