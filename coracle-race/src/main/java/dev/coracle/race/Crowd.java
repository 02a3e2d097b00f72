package dev.coracle.race;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Threads for calls that block. */
public final class Crowd {
    private Crowd() {}

    /** Work that has a number. */
    public interface Job {
        void run(int number) throws Exception;
    }

    /** Runs the jobs from 0 to {@code jobs - 1} on so many threads, and waits for all. */
    public static void run(int threads, int jobs, Job job) throws InterruptedException, ExecutionException {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            List<Future<Integer>> results = IntStream.range(0, jobs)
                    .mapToObj(number -> pool.submit(() -> {
                        job.run(number);
                        return number;
                    }))
                    .toList();
            for (Future<Integer> result : results) {
                result.get();
            }
        } finally {
            pool.shutdownNow();
        }
    }
}
