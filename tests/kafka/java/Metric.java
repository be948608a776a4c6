import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** Reads a metric of a broker through JMX. */
final class Metric {
    private Metric() {
    }

    /** The bytes of a topic that consumers, not replicas, have fetched from this broker. */
    static String bytesOut(int port, String topic) throws Exception {
        JMXServiceURL url = new JMXServiceURL(
            "service:jmx:rmi:///jndi/rmi://127.0.0.1:" + port + "/jmxrmi");
        ObjectName name = new ObjectName(
            "kafka.server:type=BrokerTopicMetrics,name=BytesOutPerSec,topic=" + topic);
        try (JMXConnector connector = JMXConnectorFactory.connect(url)) {
            MBeanServerConnection beans = connector.getMBeanServerConnection();
            return beans.isRegistered(name) ? beans.getAttribute(name, "Count").toString() : "0";
        }
    }
}
