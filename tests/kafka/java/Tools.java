import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Runs Kafka's command-line tools in one JVM, because a new one takes seconds. Each line of the input
 * has, separated by zero bytes, a file for stdout, one for stderr, a class and its arguments. The
 * answer is a line with the exit status.
 */
public final class Tools {
    /** Not an Exception, which the tools catch. */
    static final class Ended extends Error {
        static final long serialVersionUID = 1;
    }

    static Integer status;

    public static void main(String[] args) throws Exception {
        PrintStream answers = System.out;
        catchExits();
        BufferedReader in =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine())
            answers.println(run(line.split("\0", -1)));
        Runtime.getRuntime().halt(0);
    }

    /** Kafka 4.4 has this class in another package. */
    static Class<?> exitClass() throws ClassNotFoundException {
        try {
            return Class.forName("org.apache.kafka.common.utils.Exit");
        } catch (ClassNotFoundException moved) {
            return Class.forName("org.apache.kafka.common.utils.internals.Exit");
        }
    }

    static void catchExits() throws ReflectiveOperationException {
        Class<?> exit = exitClass(), procedure = Class.forName(exit.getName() + "$Procedure");
        Object ending = Proxy.newProxyInstance(
            exit.getClassLoader(), new Class<?>[] {procedure}, (proxy, method, arguments) -> {
                status = status == null ? (Integer) arguments[0] : status;
                throw new Ended();
            });
        exit.getMethod("setExitProcedure", procedure).invoke(null, ending);
    }

    static PrintStream open(String path) throws IOException {
        return new PrintStream(new BufferedOutputStream(new FileOutputStream(path)));
    }

    static int run(String[] words) throws Exception {
        status = null;
        try (PrintStream out = open(words[0]); PrintStream err = open(words[1])) {
            System.setOut(out);
            System.setErr(err);
            try {
                Class.forName(words[2]).getMethod("main", String[].class)
                    .invoke(null, (Object) Arrays.copyOfRange(words, 3, words.length));
            } catch (InvocationTargetException thrown) {
                if (status == null) {
                    thrown.getCause().printStackTrace();
                    status = 1;
                }
            }
        }
        return status == null ? 0 : status;
    }
}
