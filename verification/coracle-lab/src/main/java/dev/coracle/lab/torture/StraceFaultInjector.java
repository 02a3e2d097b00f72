package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Runs strace on a live process to make its sync calls fail, take longer, or return without syncing. */
final class StraceFaultInjector {
    /** The strace injection that delays each sync. The delay is in microseconds. */
    static final String DELAY = "delay_enter=300000";

    private static final int ATTACH_SECONDS = 10;
    private static final int PAUSE_MILLIS = 10;
    private static final String SYNCS = "fdatasync,fsync,sync_file_range,syncfs";

    private final Process process;
    private final Path trace;

    private StraceFaultInjector(Process process, Path trace) {
        this.process = process;
        this.trace = trace;
    }

    /**
     * Attaches strace to all current and future threads of a process, and waits until it is attached.
     *
     * @param injection the fault for sync calls in the syntax of strace's {@code inject}, such as {@code error=EIO}
     * @param trace the file to which strace logs the calls
     */
    static StraceFaultInjector attach(long pid, String injection, Path trace)
            throws IOException, ShellException, InterruptedException {
        Path messages = trace.resolveSibling(trace.getFileName() + ".log");
        Process process = new ProcessBuilder(
                        "strace",
                        "-f",
                        "-p",
                        String.valueOf(pid),
                        "-o",
                        trace.toString(),
                        "-e",
                        "trace=" + SYNCS,
                        "-e",
                        "inject=" + SYNCS + ":" + injection)
                .redirectErrorStream(true)
                .redirectOutput(messages.toFile())
                .start();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(ATTACH_SECONDS);
        // strace reports when it has attached to all threads: "Process 7 attached with 20 threads".
        while (!text(messages).contains("attached")) {
            if (!process.isAlive() || System.nanoTime() - deadline > 0) {
                process.destroyForcibly();
                throw new ShellException(
                        "strace did not attach: " + text(messages).strip());
            }
            Thread.sleep(PAUSE_MILLIS);
        }
        return new StraceFaultInjector(process, trace);
    }

    private static String text(Path file) throws IOException {
        return Files.exists(file) ? new String(Files.readAllBytes(file), Charset.defaultCharset()) : "";
    }

    /** The number of calls into which strace has injected the fault. */
    long injected() throws IOException {
        return text(trace).lines().filter(line -> line.contains("(INJECTED)")).count();
    }

    /** Stops strace and leaves the traced process running. */
    void detach() {
        process.destroy();
        try {
            if (!process.waitFor(ATTACH_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
