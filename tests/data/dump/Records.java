import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.KRaftVersionRecord;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.message.SnapshotFooterRecord;
import org.apache.kafka.common.message.SnapshotHeaderRecord;
import org.apache.kafka.common.message.VotersRecord;
import org.apache.kafka.common.metadata.MetadataRecordType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Writes the fixture records-4.3.1: a log for each internal topic, with every type and version
 * of its records, each of them full (all fields set, arrays of two) and bare (nothing that can be left
 * out). make.sh runs it.
 */
public class Records {
    static final double[] DOUBLES = {0, -0.0, 0.1, 1, 1048576, 9999999, 1e7, 1.5e10, 0.001, 0.0009, 123.456,
        -1e-300, Double.MIN_VALUE, Double.MAX_VALUE, 1 / 3.0, 2e-3, Double.NaN,
        Double.NEGATIVE_INFINITY};
    static final String STRANGE = "\"\\/\b\t\n\f\r\u0001\u001f\u007f\u0085\u00e9\u2028\ud55c\ud83d\ude00";

    final boolean full;
    final short version;
    int count; // of the values, so that they differ

    Records(boolean full, int version) {
        this.full = full;
        this.version = (short) version;
    }

    // ---- Messages --------------------------------------------------------------------------

    /** What a version has: NAME in lower case -> type. */
    static Map<String, Type> fields(Schema schema) {
        Map<String, Type> fields = new HashMap<>();
        for (BoundField field : schema.fields())
            if (field.def.type instanceof TaggedFields)
                ((TaggedFields) field.def.type).fields().values()
                    .forEach(tag -> fields.put(tag.name.replace("_", ""), tag.type));
            else
                fields.put(field.def.name.replace("_", ""), field.def.type);
        return fields;
    }

    <T> T message(Class<T> type) throws ReflectiveOperationException {
        T message = type.getConstructor().newInstance();
        Map<String, Type> fields = fields(((Schema[]) type.getField("SCHEMAS").get(null))[version]);
        Method[] methods = type.getMethods();
        Arrays.sort(methods, Comparator.comparing(Method::getName));
        for (Method method : methods) {
            Type field = fields.get(method.getName().replaceFirst("^set", "").toLowerCase());
            if (field == null || !method.getName().startsWith("set"))
                continue;
            if (full)
                method.invoke(message, value(method.getGenericParameterTypes()[0], field));
            else if (field.isNullable())
                method.invoke(message, (Object) null);
        }
        return message;
    }

    Object value(java.lang.reflect.Type type, Type field) throws ReflectiveOperationException {
        int n = ++count;
        if (type == boolean.class)
            return n % 2 == 0;
        if (type == byte.class)
            return (byte) (n * 37);
        if (type == short.class || type == Short.class)
            return (short) (n * 12345);
        if (type == int.class || type == Integer.class)
            return field.toString().equals("UINT16") ? n * 12345 & 0xffff : n * 0x9e3779b1;
        if (type == long.class)
            return n * 0x9e3779b97f4a7c15L;
        if (type == double.class)
            return DOUBLES[n % DOUBLES.length];
        if (type == Uuid.class)
            return new Uuid(n * 0x9e3779b97f4a7c15L, ~n);
        if (type == String.class)
            return n % 5 == 0 ? STRANGE : "text " + n;
        if (type == byte[].class)
            return bytes(n);
        if (type == ByteBuffer.class)
            return ByteBuffer.wrap(bytes(n));
        return type instanceof ParameterizedType || Collection.class.isAssignableFrom((Class<?>) type)
            ? list(type, field) : message((Class<?>) type);
    }

    static byte[] bytes(int n) {
        return ("bytes " + n + STRANGE).substring(0, n % 9).getBytes(StandardCharsets.UTF_16);
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    Object list(java.lang.reflect.Type type, Type field) throws ReflectiveOperationException {
        boolean isList = type instanceof ParameterizedType;
        Collection list = isList ? new ArrayList<>()
            : (Collection) ((Class<?>) type).getConstructor().newInstance();
        java.lang.reflect.Type element = isList ? ((ParameterizedType) type).getActualTypeArguments()[0]
            : Class.forName(((Class<?>) type).getName().replaceFirst("Collection$", ""));
        for (int i = 0; i < 2; i++)
            list.add(value(element, field.arrayElementType().get()));
        return list;
    }

    // ---- Coordinators' records -------------------------------------------------------------

    /** Classic groups of consumers have messages in bytes: here one in each version. */
    static void consumers(org.apache.kafka.coordinator.group.generated.GroupMetadataValue group)
        throws ReflectiveOperationException {
        for (int v = 0; v <= 3; v++) {
            Records part = new Records(v % 2 == 0, v);
            group.members().add(new org.apache.kafka.coordinator.group.generated.GroupMetadataValue.MemberMetadata()
                .setSubscription(prefixed(v, part.message(ConsumerProtocolSubscription.class)))
                .setAssignment(v == 3 ? new byte[] {0, 1, 2}
                    : prefixed(v, part.message(ConsumerProtocolAssignment.class))));
        }
    }

    static byte[] prefixed(int version, Message message) {
        return MessageUtil.byteBufferToArray(
            MessageUtil.toVersionPrefixedByteBuffer((short) version, message));
    }

    static void keyed(List<SimpleRecord> records, short type, ApiMessage key, ApiMessage value)
        throws ReflectiveOperationException {
        byte[] id = prefixed(type, new Records(true, 0).message(key.getClass()));
        for (int version = value.lowestSupportedVersion(); version <= value.highestSupportedVersion(); version++)
            for (boolean full : new boolean[] {true, false}) {
                ApiMessage message = new Records(full, version).message(value.getClass());
                records.add(new SimpleRecord(1, id, prefixed(version, message)));
                if (message instanceof org.apache.kafka.coordinator.group.generated.GroupMetadataValue group
                    && !full) {
                    consumers(group.setProtocolType("consumer"));
                    records.add(new SimpleRecord(1, id, prefixed(version, group)));
                }
            }
        records.add(new SimpleRecord(1, id, null));
    }

    static List<SimpleRecord> groups() throws ReflectiveOperationException {
        List<SimpleRecord> records = new ArrayList<>();
        for (var type : org.apache.kafka.coordinator.group.generated.CoordinatorRecordType.values())
            keyed(records, type.id(), type.newRecordKey(), type.newRecordValue());
        return records;
    }

    static List<SimpleRecord> transactions() throws ReflectiveOperationException {
        List<SimpleRecord> records = new ArrayList<>();
        for (var type : org.apache.kafka.coordinator.transaction.generated.CoordinatorRecordType.values())
            keyed(records, type.id(), type.newRecordKey(), type.newRecordValue());
        return records;
    }

    static List<SimpleRecord> shares() throws ReflectiveOperationException {
        List<SimpleRecord> records = new ArrayList<>();
        for (var type : org.apache.kafka.coordinator.share.generated.CoordinatorRecordType.values())
            keyed(records, type.id(), type.newRecordKey(), type.newRecordValue());
        return records;
    }

    // ---- Controllers' records --------------------------------------------------------------

    static List<SimpleRecord> metadata() throws ReflectiveOperationException {
        List<SimpleRecord> records = new ArrayList<>();
        for (MetadataRecordType type : MetadataRecordType.values())
            for (int version = type.lowestSupportedVersion(); version <= type.highestSupportedVersion(); version++)
                for (boolean full : new boolean[] {true, false})
                    records.add(unkeyed(new Records(full, version).message(type.newMetadataRecord().getClass()),
                        version));
        for (double value : DOUBLES)
            records.add(unkeyed(new org.apache.kafka.common.metadata.ClientQuotaRecord().setValue(value), 0));
        return records;
    }

    static SimpleRecord unkeyed(ApiMessage message, int version) {
        ApiMessageAndVersion versioned = new ApiMessageAndVersion(message, (short) version);
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer bytes = ByteBuffer.allocate(MetadataRecordSerde.INSTANCE.recordSize(versioned, cache));
        MetadataRecordSerde.INSTANCE.write(versioned, cache, new ByteBufferAccessor(bytes));
        return new SimpleRecord(1, null, bytes.array());
    }

    static List<MemoryRecords> controls(long offset) throws ReflectiveOperationException {
        Records values = new Records(true, 0);
        return List.of(
            MemoryRecords.withLeaderChangeMessage(offset, 1, 1, ByteBuffer.allocate(512),
                values.message(LeaderChangeMessage.class).setVersion((short) 0)),
            MemoryRecords.withSnapshotHeaderRecord(offset + 1, 1, 1, ByteBuffer.allocate(512),
                values.message(SnapshotHeaderRecord.class).setVersion((short) 0)),
            MemoryRecords.withSnapshotFooterRecord(offset + 2, 1, 1, ByteBuffer.allocate(512),
                values.message(SnapshotFooterRecord.class).setVersion((short) 0)),
            MemoryRecords.withKRaftVersionRecord(offset + 3, 1, 1, ByteBuffer.allocate(512),
                values.message(KRaftVersionRecord.class).setVersion((short) 0)),
            MemoryRecords.withVotersRecord(offset + 4, 1, 1, ByteBuffer.allocate(1024),
                values.message(VotersRecord.class).setVersion((short) 0)));
    }

    // ---- Files -----------------------------------------------------------------------------

    static void write(Path to, String topic, List<SimpleRecord> records, List<MemoryRecords> more)
        throws IOException {
        Path folder = Files.createDirectories(to.resolve(topic + "-0"));
        try (var out = Files.newOutputStream(folder.resolve("00000000000000000000.log"))) {
            List<MemoryRecords> batches = new ArrayList<>(more);
            batches.add(0, MemoryRecords.withRecords(Compression.gzip().level(9).build(),
                records.toArray(new SimpleRecord[0])));
            for (MemoryRecords batch : batches)
                out.write(MessageUtil.byteBufferToArray(batch.buffer()));
        }
    }

    public static void main(String[] args) throws Exception {
        Path to = Path.of(args[0]);
        List<SimpleRecord> metadata = metadata();
        write(to, "__consumer_offsets", groups(), List.of());
        write(to, "__transaction_state", transactions(), List.of());
        write(to, "__share_group_state", shares(), List.of());
        write(to, "__cluster_metadata", metadata, controls(metadata.size()));
    }
}
