import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Iterator;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.tools.api.RecordReader;

/**
 * Lets kafka-console-producer.sh send krc's JSON lines with their partitions, timestamps and
 * headers (docs/guides/restore.md). The lines must be in the default encoding, without --decode.
 */
public final class KrcJsonReader implements RecordReader {
    private final ObjectMapper json = new ObjectMapper(JsonFactory.builder().streamReadConstraints(
        StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build()).build());
    private String topic;

    @Override
    public void configure(Map<String, ?> properties) {
        topic = properties.get("topic").toString();
    }

    @Override
    public Iterator<ProducerRecord<byte[], byte[]>> readRecords(InputStream in) {
        return new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8))
            .lines().map(this::parse).map(this::toRecord).iterator();
    }

    private JsonNode parse(String line) {
        try {
            return json.readTree(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ProducerRecord<byte[], byte[]> toRecord(JsonNode line) {
        long timestamp = line.required("timestamp").asLong(-1);
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(
            topic, line.required("partition").asInt(), timestamp < 0 ? null : timestamp,
            bytes(line, "key"), bytes(line, "value"));
        for (JsonNode header : line.required("headers"))
            record.headers().add(new String(bytes(header, "key"), StandardCharsets.UTF_8),
                                 bytes(header, "value"));
        return record;
    }

    private static byte[] bytes(JsonNode object, String name) {
        if (object.has(name + "Base64"))
            return Base64.getDecoder().decode(object.get(name + "Base64").textValue());
        JsonNode text = object.required(name);
        return text.isNull() ? null : text.textValue().getBytes(StandardCharsets.UTF_8);
    }
}
