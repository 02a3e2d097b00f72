package dev.coracle.race;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Runs blocking jobs concurrently on a thread pool. */
public final class ConcurrentJobRunner {
    private ConcurrentJobRunner() {}

    /** A job that receives its number as an argument. */
    public interface Job {
        void run(int number) throws Exception;
    }

    /** Runs the jobs numbered 0 to {@code jobs - 1} on {@code threads} threads, and waits for all of them. */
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
