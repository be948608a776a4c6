import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Writes the frames of this folder for all versions in kafka/protocol/api.h: see README. */
public class Frames {
    static final Path GOLDEN = Path.of("tests/data/protocol");

    /** What krc writes in the fields that it does not use. */
    static final Map<String, Object> FIXED = new HashMap<>();

    static {
        FIXED.put("replica_id", -1);
        FIXED.put("retention_time_ms", -1L);
        FIXED.put("duration_filter", -1L);
        FIXED.put("transactional_id_pattern", null);
        FIXED.put("authorized_operations", Integer.MIN_VALUE);
        FIXED.put("include_synonyms", false);
        FIXED.put("synonyms", new Object[0]);
        FIXED.put("read_only", false);
        FIXED.put("config_source", (byte) 0);
        FIXED.put("is_sensitive", false);
        FIXED.put("config_type", (byte) 0);
        FIXED.put("documentation", null);
        for (String name : List.of("resource_name_filter", "principal_filter", "host_filter",
                                   "user_endpoint"))
            FIXED.put(name, null);
        for (String name : List.of("pattern_type_filter", "operation", "permission_type"))
            FIXED.put(name, (byte) 1);
        for (String name : List.of("acls", "repartition_sink_topics", "state_changelog_topics",
                                   "topic_configs", "client_tags", "task_offsets",
                                   "task_end_offsets", "standby_tasks", "warmup_tasks"))
            FIXED.put(name, new Object[0]);
        FIXED.put("replication_factor", (short) 0);
        FIXED.put("topology_epoch", 0);
        FIXED.put("process_id", "");
        FIXED.put("is_classic", false);
    }

    /** The tagged fields that krc uses. */
    static final Set<String> TAGGED = Set.of("diverging_epoch", "current_leader", "node_endpoints");

    /** Arrays that krc writes with one element. */
    static final Set<String> SINGLE = Set.of("find_coordinator request coordinator_keys",
        "find_coordinator response coordinators", "leave_group request members",
        "offset_fetch request groups", "offset_fetch response groups");

    final String message, variant;

    Frames(String message, String variant) {
        this.message = message;
        this.variant = variant;
    }

    // ---- Values ----------------------------------------------------------------------------

    static int hash(String name, int path) {
        int h = 0x811c9dc5;
        for (char c : name.toCharArray())
            h = (h ^ c) * 0x01000193;
        return h + path * 0x9e3779b1;
    }

    static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    Object value(Type type, String name, int path) {
        if (type.isNullable() && variant.equals("bare"))
            return null;
        if (type instanceof Schema)
            return struct((Schema) type, path);
        if (type.isArray())
            return array(type.arrayElementType().get(), name, path);
        String place = message + " " + name;
        if (variant.equals("bare") && place.equals("offset_fetch request member_epoch"))
            return -1; // as there is no member id
        long h = Integer.toUnsignedLong(hash(name, path));
        String text = name + "-" + Integer.toUnsignedString(Integer.remainderUnsigned(path, 1000));
        switch (type.toString().replace("COMPACT_", "").replace("NULLABLE_", "")) {
        case "BOOLEAN": return (h & 1) == 1;
        case "INT8": return (byte) (h % 100);
        case "INT16": return (short) (h % 30000);
        case "UINT16": return (int) (h % 30000);
        case "INT32": return (int) (h & 0x7fffffff);
        case "INT64": return h * 65537;
        case "UUID": return new Uuid(h << 32 | h, ~h << 32 | h);
        case "STRING": return text;
        case "BYTES": return bytes(text);
        case "RECORDS": return MemoryRecords.readableRecords(bytes(text));
        default: throw new IllegalArgumentException(name + ": " + type);
        }
    }

    Object array(Type element, String name, int path) {
        int count = variant.equals("bare") ? 0 : 2;
        if (!variant.equals("rich") && SINGLE.contains(message + " " + name))
            count = 1;
        Object[] list = new Object[count];
        for (int i = 0; i < count; i++)
            list[i] = value(element, name, path * 31 + i + 1);
        return list;
    }

    boolean isFixed(String name) {
        boolean isUsed = message.startsWith("create_topics") && name.equals("replication_factor");
        return FIXED.containsKey(name) && !isUsed && !variant.equals("rich");
    }

    Struct struct(Schema schema, int path) {
        Struct struct = new Struct(schema);
        for (BoundField field : schema.fields())
            if (field.def.type instanceof TaggedFields)
                struct.set(field, tags((TaggedFields) field.def.type, path));
            else if (isFixed(field.def.name))
                struct.set(field, FIXED.get(field.def.name));
            else
                struct.set(field, value(field.def.type, field.def.name, path));
        return struct;
    }

    Map<Integer, Object> tags(TaggedFields type, int path) {
        Map<Integer, Object> tags = new TreeMap<>();
        type.fields().forEach((tag, field) -> {
            if (variant.equals("rich") || (variant.equals("full") && TAGGED.contains(field.name)))
                tags.put(tag, value(field.type, field.name, path));
        });
        if (variant.equals("rich"))
            tags.put(7777, new RawTaggedField(7777, bytes("unknown").array()));
        return tags;
    }

    // ---- Frames ----------------------------------------------------------------------------

    static String frame(String message, ApiMessageType api, short version, String variant) {
        boolean isRequest = message.endsWith("request");
        Schema schema = (isRequest ? api.requestSchemas() : api.responseSchemas())[version];
        ByteBuffer out = ByteBuffer.allocate(1 << 16).putInt(0);
        if (isRequest)
            out.putShort(api.apiKey()).putShort(version);
        out.putInt(0x01020304);
        if (isRequest)
            out.putShort((short) 3).put(bytes("krc"));
        boolean hasTags = isRequest ? api.requestHeaderVersion(version) > 1
                                    : api.responseHeaderVersion(version) > 0;
        if (hasTags)
            out.put((byte) 0); // their number
        new Frames(message, variant).struct(schema, 0).writeTo(out);
        out.putInt(0, out.position() - 4);
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < out.position(); i++)
            text.append(String.format("%02x", out.get(i)));
        return text.toString();
    }

    /** The lines of a version; "bare" and "rich" only where they differ from "full". */
    static void add(List<String> lines, String message, ApiMessageType api, short version) {
        Set<String> frames = new HashSet<>();
        for (String variant : List.of("full", "bare", "rich")) {
            String frame = frame(message, api, version, variant);
            if (frames.add(frame))
                lines.add(String.join(" ", message.split(" ")[1], "" + version, variant, frame));
        }
    }

    /** Versions that Kafka's classes no longer have keep their lines. */
    static void write(String file, ApiMessageType api, int lowest, int highest) throws IOException {
        Path path = GOLDEN.resolve(file);
        if (highest > api.highestSupportedVersion(true))
            throw new IllegalArgumentException("these classes do not have " + file + " " + highest);
        List<String> old = Files.exists(path) ? Files.readAllLines(path) : List.of();
        List<String> lines = new ArrayList<>();
        for (String direction : List.of("request", "response"))
            for (int version = lowest; version <= highest; version++) {
                String start = direction + " " + version + " ";
                if (version < api.lowestSupportedVersion())
                    old.stream().filter(line -> line.startsWith(start)).forEach(lines::add);
                else
                    add(lines, file + " " + direction, api, (short) version);
            }
        Files.write(path, lines);
    }

    static void writeErrors() throws IOException {
        List<String> lines = new ArrayList<>();
        for (Errors error : Errors.values())
            lines.add(error.code() + " " + error
                + (error.exception() instanceof RetriableException ? " retriable" : " final"));
        Files.write(GOLDEN.resolve("errors"), lines);
    }

    public static void main(String[] args) throws IOException {
        Matcher row = Pattern.compile("X\\(\\w+, (\\w+), \"\\w+\", (\\d+), (\\d+), (\\d+), \\d+\\)")
                .matcher(Files.readString(Path.of("kafka/protocol/api.h")));
        writeErrors();
        while (row.find())
            write(row.group(1), ApiMessageType.fromApiKey(Short.parseShort(row.group(2))),
                Integer.parseInt(row.group(3)), Integer.parseInt(row.group(4)));
    }
}
