import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.math.*;
import java.nio.ByteBuffer;
import java.time.*;
import java.time.format.DateTimeFormatter;
import java.util.*;
import org.apache.avro.*;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;
import org.apache.avro.util.TimePeriod;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/**
 * Writer BOOTSTRAP FOLDER COUNT SEED: produces random records of the folder's schemas with Apache
 * Avro and Confluent's frame, and prints each as [key, value], as krc should.
 */
public class Writer {
    record Value(Object avro, Object json) {}

    static final GenericData MODEL = new GenericData();
    static Random random;

    static Value same(Object value) {
        return new Value(value, value);
    }

    static long number() {
        return random.nextLong() >> random.nextInt(64);
    }

    static String text() {
        int[] letters = "ab \"\\\n\0\u00e9\u20ac\ud83d\ude00".codePoints().toArray();
        int[] drawn = random.ints(random.nextInt(9), 0, letters.length)
                            .map(i -> letters[i]).toArray();
        return new String(drawn, 0, drawn.length);
    }

    static Value time(String name) {
        int digits = name.endsWith("nanos") ? 9 : name.endsWith("micros") ? 6 : 3;
        // Avro 1.12.0 converts nanoseconds before 1970 wrongly.
        long seconds = digits == 9 ? random.nextLong(9_000_000_000L)
                                   : random.nextLong(-62_135_596_800L, 253_402_300_800L);
        int nanos = random.nextInt(1_000_000_000);
        var time = LocalDateTime.ofEpochSecond(
            seconds, nanos - nanos % (int) Math.pow(10, 9 - digits), ZoneOffset.UTC);
        String day = time.toLocalDate().toString();
        String clock = time.format(DateTimeFormatter.ofPattern("HH:mm:ss." + "S".repeat(digits)));
        return switch (name.split("-")[0]) {
            case "date" -> new Value(time.toLocalDate(), day);
            case "time" -> new Value(time.toLocalTime(), clock);
            case "local" -> new Value(time, day + "T" + clock);
            default -> new Value(time.toInstant(ZoneOffset.UTC), day + "T" + clock + "Z");
        };
    }

    static Value decimal(int precision, int scale) {
        var unscaled = new BigInteger(random.nextInt(3 * precision), random);
        var number = new BigDecimal(random.nextBoolean() ? unscaled : unscaled.negate(), scale);
        return new Value(number, number.toPlainString());
    }

    static Value logical(LogicalType type) {
        if (type instanceof LogicalTypes.Decimal d)
            return decimal(d.getPrecision(), d.getScale());
        long[] n = random.longs(3, 0, 1L << 32).toArray();
        return switch (type.getName()) {
            case "big-decimal" -> decimal(30, random.nextInt(-5, 20));
            case "uuid" -> same(new UUID(random.nextLong(), random.nextLong()));
            case "duration" -> new Value(TimePeriod.of(n[0], n[1], n[2]),
                new TreeMap<>(Map.of("months", n[0], "days", n[1], "milliseconds", n[2])));
            default -> time(type.getName());
        };
    }

    static Value fields(Schema schema) {
        var avro = new GenericData.Record(schema);
        var json = new LinkedHashMap<String, Object>();
        for (var field : schema.getFields()) {
            Value value = draw(field.schema());
            avro.put(field.name(), value.avro);
            json.put(field.name(), value.json);
        }
        return new Value(avro, json);
    }

    static Value items(Schema schema, boolean isMap) {
        Map<String, Object> avro = new TreeMap<>(), json = new TreeMap<>();
        for (int i = random.nextInt(6); i > 0; i--) {
            String key = text();
            Value value = draw(schema);
            avro.put(key, value.avro);
            json.put(key, value.json);
        }
        return isMap ? new Value(avro, json) : new Value(avro.values(), json.values());
    }

    static Value union(List<Schema> types) {
        Schema type = types.get(random.nextInt(types.size()));
        Value value = draw(type);
        boolean isPlain =
            value.avro == null || types.stream().filter(t -> !t.isNullable()).count() < 2;
        return isPlain ? value : new Value(value.avro, Map.of(type.getFullName(), value.json));
    }

    static Value symbol(Schema schema) {
        String name = schema.getEnumSymbols().get(random.nextInt(schema.getEnumSymbols().size()));
        return new Value(new GenericData.EnumSymbol(schema, name), name);
    }

    static Value draw(Schema schema) {
        if ("duration".equals(schema.getProp("logicalType"))) // Avro's parser does not know it
            LogicalTypes.duration().addToSchema(schema);
        if (schema.getLogicalType() != null)
            return logical(schema.getLogicalType());
        boolean isFixed = schema.getType() == Schema.Type.FIXED;
        byte[] bytes = new byte[isFixed ? schema.getFixedSize() : random.nextInt(6)];
        random.nextBytes(bytes);
        return switch (schema.getType()) {
            case NULL -> same(null);
            case BOOLEAN -> same(random.nextBoolean());
            case INT -> same((int) number());
            case LONG -> same(number());
            case FLOAT -> same(random.nextInt(-99999, 99999) / 100f);
            case DOUBLE -> same(Double.longBitsToDouble(random.nextLong()));
            case STRING -> same(text());
            case BYTES -> new Value(ByteBuffer.wrap(bytes), bytes);
            case FIXED -> new Value(new GenericData.Fixed(schema, bytes), bytes);
            case ENUM -> symbol(schema);
            case ARRAY -> items(schema.getElementType(), false);
            case MAP -> items(schema.getValueType(), true);
            case UNION -> union(schema.getTypes());
            case RECORD -> fields(schema);
        };
    }

    /** The guide shows these. */
    static Value order(Schema schema, int i) {
        var avro = new GenericData.Record(schema);
        Schema item = schema.getField("item").schema();
        avro.put("item", new GenericData.EnumSymbol(item, item.getEnumSymbols().get(i)));
        avro.put("price", BigDecimal.valueOf(1230 - 595 * i, 2));
        avro.put("due", i == 2 ? null : LocalDate.of(2024, 2, 29).plusDays(i));
        var json = new LinkedHashMap<String, Object>();
        for (var field : schema.getFields())
            json.put(field.name(), Objects.toString(avro.get(field.name()), null));
        return new Value(avro, json);
    }

    /** The blocking encoder writes negative counts, and several blocks. */
    static byte[] framed(int id, Schema schema, Object value) throws IOException {
        var out = new ByteArrayOutputStream();
        out.write(ByteBuffer.allocate(5).put((byte) 0).putInt(id).array());
        var factory = new EncoderFactory().configureBlockSize(64);
        Encoder encoder = random.nextBoolean() ? factory.binaryEncoder(out, null)
                                               : factory.blockingBinaryEncoder(out, null);
        new GenericDatumWriter<Object>(schema, MODEL).write(value, encoder);
        encoder.flush();
        return out.toByteArray();
    }

    static void produce(String servers, String topic, int id, Schema schema, int count)
        throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "linger.ms", 1000,
                                            "max.in.flight.requests.per.connection", 1);
        try (var admin = Admin.create(config);
             var out =
                 new KafkaProducer<>(config, new LongSerializer(), new ByteArraySerializer())) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
            var mapper = new ObjectMapper();
            for (int i = 0; i < count; i++) {
                long key = 1001 + i;
                Value value = id == 1 ? order(schema, i) : draw(schema);
                out.send(new ProducerRecord<>(topic, 0, 1_700_000_000_000L, key,
                                              framed(id, schema, value.avro)));
                System.out.write(mapper.writeValueAsBytes(List.of(key, value.json)));
                System.out.println();
            }
        }
    }

    public static void main(String[] args) throws Exception {
        for (var holder : List.of(Conversions.class, org.apache.avro.data.TimeConversions.class))
            for (var conversion : holder.getClasses())
                MODEL.addLogicalTypeConversion(
                    (Conversion<?>) conversion.getConstructor().newInstance());
        random = new Random(Long.parseLong(args[3]));
        var parser = new Schema.Parser();
        produce(args[0], "orders", 1, parser.parse(new File(args[1], "order.avsc")), 3);
        produce(args[0], "types", 2, parser.parse(new File(args[1], "all.avsc")),
                Integer.parseInt(args[2]));
    }
}
