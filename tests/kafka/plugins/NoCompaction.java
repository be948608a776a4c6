import java.util.Map;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.AlterConfigPolicy;

/** The topics "new.*" cannot be compacted. */
public class NoCompaction implements AlterConfigPolicy {
    public void validate(RequestMetadata request) {
        if (request.resource().name().startsWith("new.")
            && String.valueOf(request.configs().get("cleanup.policy")).contains("compact"))
            throw new PolicyViolationException("cleanup.policy cannot be changed to compact");
    }

    public void configure(Map<String, ?> configs) {}

    public void close() {}
}
