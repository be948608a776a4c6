import java.io.File;
import java.nio.file.Path;
import org.apache.avro.file.DataFileReader;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericRecord;
import org.apache.parquet.avro.AvroParquetWriter;
import org.apache.parquet.hadoop.metadata.CompressionCodecName;
import org.apache.parquet.io.LocalOutputFile;

/**
 * AvroToParquet FILE...: writes each Avro file as FILE.gz.parquet, with parquet-avro's types.
 * It avoids Snappy, which Spark cannot load where musl is installed beside glibc, as for check-arch.
 */
public final class AvroToParquet {
    public static void main(String[] files) throws Exception {
        for (String file : files) {
            var output = new LocalOutputFile(Path.of(file + ".gz.parquet"));
            try (var reader = new DataFileReader<>(new File(file), new GenericDatumReader<GenericRecord>());
                 var writer = AvroParquetWriter.<GenericRecord>builder(output).withSchema(reader.getSchema())
                     .withCompressionCodec(CompressionCodecName.GZIP).build()) {
                for (GenericRecord record : reader)
                    writer.write(record);
            }
        }
    }
}
