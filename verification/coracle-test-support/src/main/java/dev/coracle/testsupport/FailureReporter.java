package dev.coracle.testsupport;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Prints the exception and the output of each failed test to the console, in a build that otherwise writes both only to
 * files. The configuration parameter {@code coracle.quiet} enables this listener. The output of concurrent tests is
 * mixed together.
 */
public final class FailureReporter implements TestExecutionListener {
    /**
     * The process's real standard error, which Maven passes to the console even when it redirects {@code System.err}.
     */
    private final PrintStream console = new PrintStream(new FileOutputStream(FileDescriptor.err), true);

    /** The captured output of each running test. */
    private final Map<TestIdentifier, TruncatedOutputBuffer> ofTests = new ConcurrentHashMap<>();

    /** The output that the running test class has printed outside its tests, such as a seed chosen once per class. */
    private volatile TruncatedOutputBuffer ofClass = new TruncatedOutputBuffer();

    private volatile boolean enabled;

    /**
     * Starts capturing output, unless it is already being captured. Surefire may call this once for each test class.
     */
    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        if (!enabled
                && plan.getConfigurationParameters().getBoolean("coracle.quiet").orElse(false)) {
            enabled = true;
            System.setOut(copying(System.out));
            System.setErr(copying(System.err));
        }
    }

    @Override
    public void executionStarted(TestIdentifier started) {
        if (started.isTest()) {
            ofTests.put(started, new TruncatedOutputBuffer());
        } else if (started.getSource().orElse(null) instanceof ClassSource) {
            ofClass = new TruncatedOutputBuffer();
        }
    }

    @Override
    public void executionFinished(TestIdentifier finished, TestExecutionResult result) {
        TruncatedOutputBuffer ofTest = ofTests.remove(finished);
        if (!enabled || result.getStatus() != TestExecutionResult.Status.FAILED) {
            return;
        }
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        out.println("FAILED: " + classOf(finished) + finished.getLegacyReportingName());
        printOutput("Its class printed:", ofClass.toString(), out);
        printOutput("It printed:", ofTest == null ? "" : ofTest.toString(), out);
        result.getThrowable().ifPresent(thrown -> thrown.printStackTrace(out));
        console.print(text.toString().replaceAll("(?m)^\\s+at org\\.(junit|apache\\.maven)\\..*\\R", ""));
    }

    private static String classOf(TestIdentifier test) {
        return test.getSource().orElse(null) instanceof MethodSource method ? method.getClassName() + "." : "";
    }

    private static void printOutput(String title, String output, PrintWriter out) {
        if (!output.isBlank()) {
            out.println(title);
            output.lines().forEach(line -> out.println("| " + line));
        }
    }

    private PrintStream copying(PrintStream original) {
        OutputStream both = new OutputStream() {
            @Override
            public void write(int value) {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int count) {
                original.write(bytes, offset, count);
                if (ofTests.isEmpty()) {
                    ofClass.append(bytes, offset, count);
                }
                ofTests.values().forEach(output -> output.append(bytes, offset, count));
            }

            @Override
            public void flush() {
                original.flush();
            }
        };
        return new PrintStream(both, true, Charset.defaultCharset());
    }
}
