package dev.coracle.race;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Starts daemon threads, which run until the process exits. */
public final class DaemonThreadStarter {
    private DaemonThreadStarter() {}

    /** The code that a daemon thread runs. */
    public interface Job {
        /** Runs the job. An exception is printed and ends the thread. */
        void run() throws IOException, InterruptedException;
    }

    /** Starts a thread for a job. */
    public static void start(String name, Job job) {
        Thread thread = new Thread(
                () -> {
                    try {
                        job.run();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                name);
        thread.setDaemon(true);
        thread.start();
    }
}
