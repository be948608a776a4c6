import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.AlterConfigPolicy;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/** The prefix of a topic's name says what is forbidden. */
public class Policies implements AlterConfigPolicy, CreateTopicPolicy {
    /** The controller also asks the alter policy about a new topic. */
    final Map<String, String> first = new HashMap<>();

    public void validate(CreateTopicPolicy.RequestMetadata request) {
        check(request.topic(), request.configs());
    }

    public void validate(AlterConfigPolicy.RequestMetadata request) {
        String topic = request.resource().name();
        String policy = request.configs().get("cleanup.policy");
        if (topic.startsWith("fixed.") && policy != null
            && !policy.equals(first.computeIfAbsent(topic, name -> policy)))
            throw new PolicyViolationException("cleanup.policy cannot be changed");
        check(topic, request.configs());
    }

    static void check(String topic, Map<String, String> configs) {
        if (topic.startsWith("plain.") && "compact".equals(configs.get("cleanup.policy")))
            throw new PolicyViolationException("topics cannot be compacted");
        if (topic.startsWith("finite.") && "-1".equals(configs.get("retention.ms")))
            throw new PolicyViolationException("retention.ms must be finite");
    }

    public void configure(Map<String, ?> configs) {}

    public void close() {}
}
