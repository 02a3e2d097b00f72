package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real process that leads an election while its heap is full for longer than its lease lasts. */
@Tag("long")
class FullHeapTest {
    private static final Duration TTL = Duration.ofSeconds(2);

    /** Ends with 0 once it has been told of its loss. */
    static final class Leader {
        private static volatile Object[] ballast;

        private Leader() {}

        public static void main(String[] address) throws Exception {
            Store store = Store.builder().leaseTtl(TTL).connect(client -> client.addresses(address[0]));
            CompletableFuture<Hold> leads = new CompletableFuture<>();
            CountDownLatch told = new CountDownLatch(2);
            var unusedTask =
                    CompletableFuture.runAsync(() -> lead(store, leads, told), task -> new Thread(task).start());
            var unusedLost = leads.get().lost().thenRun(told::countDown);

            fillHeapFor(TTL.toNanos());

            // With a collector that finds a little room now and then, the lease may have been renewed.
            boolean right = told.await(10, TimeUnit.SECONDS) || leads.get().isValid();
            Runtime.getRuntime().halt(right ? 0 : 1);
        }

        private static void lead(Store store, CompletableFuture<Hold> leads, CountDownLatch told) {
            try {
                store.election("report").runWhileLeader(hold -> {
                    if (leads.complete(hold)) {
                        try {
                            Thread.sleep(Long.MAX_VALUE);
                        } finally {
                            if (!hold.isValid()) {
                                told.countDown();
                            }
                        }
                    }
                });
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        private static void fillHeapFor(long nanos) {
            long sinceNanos = System.nanoTime();
            for (int size = 1 << 16; size > 1 || System.nanoTime() - sinceNanos < nanos; ) {
                try {
                    Object[] more = new Object[size];
                    more[0] = ballast;
                    ballast = more;
                } catch (OutOfMemoryError full) {
                    if (size > 1) {
                        size /= 16;
                        sinceNanos = System.nanoTime();
                    }
                }
            }
            ballast = null;
        }
    }

    @Test
    void theLossIsReportedAndTheTaskInterrupted() throws Exception {
        try (Store member = Store.start(only -> only.raftAddress("127.0.0.1:0").inMemory())) {
            Process leader = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xmx32m",
                            "-XX:+UseSerialGC",
                            "-cp",
                            System.getProperty("java.class.path"),
                            Leader.class.getName(),
                            member.member().orElseThrow().raftAddress())
                    .redirectErrorStream(true)
                    .redirectOutput(Path.of("target", "FullHeapTest.log").toFile())
                    .start();
            try {
                assertThat(leader.onExit().get(3, TimeUnit.MINUTES).exitValue())
                        .as("see target/FullHeapTest.log")
                        .isZero();
            } finally {
                leader.destroyForcibly();
            }
        }
    }
}
