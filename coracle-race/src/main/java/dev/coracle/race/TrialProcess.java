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

/** The race's end of the pipes to a {@link Trial}: orders go in, and answers come out among whatever else it prints. */
public final class TrialProcess {
    private static final int LAST_LINES = 12;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int POLL_MILLIS = 100;

    private final Process process;
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final CountDownLatch outputEnded = new CountDownLatch(1);

    /** Guarded by itself. */
    private final Queue<String> lastLines = new ArrayDeque<>();

    /** @param process has its errors in its standard output */
    TrialProcess(Process process) {
        this.process = process;
        Daemon.start("race-output", this::readOutput);
    }

    private void readOutput() {
        try (BufferedReader output = process.inputReader()) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                if (line.startsWith(Trial.ANSWER)) {
                    answers.add(line.substring(Trial.ANSWER.length()));
                } else if (!line.isBlank()) {
                    remember(line);
                }
            }
        } catch (IOException e) {
            // Ending a process closes its pipes.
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

    /** The process itself. */
    public Process process() {
        return process;
    }

    /** Sends an order. */
    public void tell(String order) {
        try {
            Writer input = process.outputWriter();
            input.write(order + "\n");
            input.flush();
        } catch (IOException e) {
            // The process has ended, which the wait for its answer reports.
        }
    }

    /** The next answer, null if none comes within so long. */
    @Nullable
    public String poll(long millis) throws InterruptedException {
        return answers.poll(millis, TimeUnit.MILLISECONDS);
    }

    /** Sends an order whose work takes {@code time}, and waits for its answer. */
    public String ask(String order, Duration time) throws InterruptedException, TrialException {
        tell(order);
        long deadlineNanos = System.nanoTime() + time.plus(PATIENCE).toNanos();
        while (System.nanoTime() - deadlineNanos < 0) {
            String answer = poll(POLL_MILLIS);
            if (answer != null) {
                return answer;
            }
            if (!process.isAlive()) {
                throw new TrialException("a process " + failure());
            }
        }
        throw new TrialException("a process did not answer in " + PATIENCE.toSeconds() + " s");
    }

    /** The status and the last words of a process that has ended, as the end of a sentence. */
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
