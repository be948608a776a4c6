import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;

/**
 * SERVERS TOPIC DIRECTORY [SAVEPOINT]: prints a topic until standard input ends, and then writes a
 * savepoint. The test replaces the initializer with the one that the manual shows.
 */
public final class FlinkJob {
    public static void main(String[] args) throws Exception {
        Configuration settings = Configuration.fromMap(Map.of(
            "rest.bind-address", "127.0.0.1", "jobmanager.bind-host", "127.0.0.1",
            "taskmanager.bind-host", "127.0.0.1", "restart-strategy.type", "none",
            "execution.checkpointing.interval", "500ms", "io.tmp.dirs", args[2],
            "execution.state-recovery.ignore-unclaimed-state", "true")); // --allowNonRestoredState
        if (args.length > 3)
            settings.setString("execution.state-recovery.path", args[3]);
        var flink = StreamExecutionEnvironment.createLocalEnvironment(1, settings);
        KafkaSource<String> source = KafkaSource.<String>builder()
            .setBootstrapServers(args[0]).setTopics(args[1]).setGroupId("flink")
            .setProperty("isolation.level", "read_committed")
            .setStartingOffsets(OffsetsInitializer.earliest())
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        flink.fromSource(source, WatermarkStrategy.noWatermarks(), "source").uid(args[1]).print();
        JobClient job = flink.executeAsync();
        job.getJobExecutionResult().exceptionally(failure -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
            return null;
        });
        System.in.readAllBytes();
        job.stopWithSavepoint(false, "file://" + args[2], SavepointFormatType.CANONICAL).get();
        System.exit(0);
    }
}
