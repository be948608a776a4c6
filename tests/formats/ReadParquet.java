import java.util.Base64;
import java.util.StringJoiner;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.filter2.compat.FilterCompat;
import org.apache.parquet.filter2.predicate.FilterApi;
import org.apache.parquet.hadoop.ColumnIndexValidator;
import org.apache.parquet.hadoop.ParquetReader;
import org.apache.parquet.hadoop.example.GroupReadSupport;
import org.apache.parquet.hadoop.util.HadoopInputFile;
import org.apache.parquet.schema.Type;

/**
 * ReadParquet OFFSET FILE...: prints the rows from that offset on as JSON, with bytes in base64.
 * parquet-java checks the checksums and the column indexes, and skips pages by the indexes.
 */
public final class ReadParquet {
    static String value(Group group, int field, int i) {
        Type type = group.getType().getType(field);
        if (!type.isPrimitive())
            return json(group.getGroup(field, i));
        if (!type.asPrimitiveType().getPrimitiveTypeName().name().matches("BINARY|FIXED.*"))
            return group.getValueToString(field, i);
        return '"' + Base64.getEncoder().encodeToString(group.getBinary(field, i).getBytes()) + '"';
    }

    static String json(Group group) {
        StringJoiner fields = new StringJoiner(",", "{", "}");
        for (int field = 0; field < group.getType().getFieldCount(); field++) {
            Type type = group.getType().getType(field);
            StringJoiner values = type.isRepetition(Type.Repetition.REPEATED)
                ? new StringJoiner(",", "[", "]") : new StringJoiner("").setEmptyValue("null");
            for (int i = 0; i < group.getFieldRepetitionCount(field); i++)
                values.add(value(group, field, i));
            fields.add('"' + type.getName() + "\":" + values);
        }
        return fields.toString();
    }

    public static void main(String[] args) throws Exception {
        Configuration conf = new Configuration();
        var from = FilterCompat.get(FilterApi.gtEq(FilterApi.longColumn("offset"), Long.valueOf(args[0])));
        StringBuilder out = new StringBuilder();
        for (int i = 1; i < args.length; i++) {
            Path path = new Path(args[i]);
            var violations = ColumnIndexValidator.checkContractViolations(HadoopInputFile.fromPath(path, conf));
            if (!violations.isEmpty())
                throw new AssertionError(path + ": " + violations);
            try (ParquetReader<Group> reader = ParquetReader.builder(new GroupReadSupport(), path)
                    .withConf(conf).usePageChecksumVerification().withFilter(from).build()) {
                for (Group row; (row = reader.read()) != null;)
                    out.append(json(row)).append('\n');
            }
        }
        System.out.print(out);
    }
}
