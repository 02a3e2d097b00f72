package dev.coracle.race;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The benchmark's handle for a {@link BenchmarkProcessMain} child process. It sends commands, and extracts the responses from the
 * process's output.
 */
public final class BenchmarkProcess {
    private static final int LAST_LINES = 12;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int POLL_MILLIS = 100;

    private final Process process;
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final CountDownLatch outputEnded = new CountDownLatch(1);

    /** The last lines of the process's output, kept for error messages. Guarded by its own monitor. */
    private final Queue<String> lastLines = new ArrayDeque<>();

    /** Wraps a process whose standard error is redirected to its standard output. */
    BenchmarkProcess(Process process) {
        this.process = process;
        DaemonThreadStarter.start("race-output", this::readOutput);
    }

    private void readOutput() {
        try (BufferedReader output = process.inputReader()) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                if (line.startsWith(BenchmarkProcessMain.ANSWER)) {
                    answers.add(line.substring(BenchmarkProcessMain.ANSWER.length()));
                } else if (!line.isBlank()) {
                    remember(line);
                }
            }
        } catch (IOException e) {
            // This exception is expected when the process is killed, because that closes its pipes.
        } finally {
            outputEnded.countDown();
        }
    }

    private void remember(String line) {
        synchronized (lastLines) {
            if (lastLines.size() == LAST_LINES) {
                lastLines.remove();
            }
            lastLines.add(line);
        }
    }

    /** Returns the underlying operating system process. */
    public Process process() {
        return process;
    }

    /** Sends a command without waiting for its response. */
    public void tell(String order) {
        try {
            Writer input = process.outputWriter();
            input.write(order + "\n");
            input.flush();
        } catch (IOException e) {
            // The process has exited. The caller finds out when it waits for the response.
        }
    }

    /** Returns the next response, or null if none arrives within {@code millis} milliseconds. */
    @Nullable
    public String poll(long millis) throws InterruptedException {
        return answers.poll(millis, TimeUnit.MILLISECONDS);
    }

    /** Sends a command that is expected to take {@code time}, and waits for its response. */
    public String ask(String order, Duration time) throws InterruptedException, BenchmarkFailedException {
        tell(order);
        long deadlineNanos = System.nanoTime() + time.plus(PATIENCE).toNanos();
        while (System.nanoTime() - deadlineNanos < 0) {
            String answer = poll(POLL_MILLIS);
            if (answer != null) {
                return answer;
            }
            if (!process.isAlive()) {
                throw new BenchmarkFailedException("a process " + failure());
            }
        }
        throw new BenchmarkFailedException("a process did not answer in " + PATIENCE.toSeconds() + " s");
    }

    /** Waits for the process to exit, and throws an exception that begins with {@code name} if it has failed. */
    public void awaitSuccess(String name) throws InterruptedException, BenchmarkFailedException {
        if (process.waitFor() != 0) {
            throw new BenchmarkFailedException(name + " " + failure());
        }
    }

    /**
     * Waits for the process to exit, and returns a phrase such as "failed with status 1", followed by its last lines of
     * output.
     */
    public String failure() throws InterruptedException {
        String status = "failed with status " + process.waitFor();
        outputEnded.await();
        synchronized (lastLines) {
            return lastLines.isEmpty()
                    ? status + " and said nothing"
                    : status + "; its last lines:" + System.lineSeparator()
                            + String.join(System.lineSeparator(), lastLines);
        }
    }
}
