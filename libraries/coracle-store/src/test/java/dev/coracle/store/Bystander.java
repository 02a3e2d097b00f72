package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A client with the default settings that holds a lock, and all the time writes a key and waits for its watch to report that.
 * Closing it fails the test if it has noticed anything.
 */
final class Bystander implements AutoCloseable {
    private static final String KEY = "bystander";

    private final Store store;
    private final Hold hold;
    private final BlockingQueue<List<Event>> heard = new LinkedBlockingQueue<>();
    private final Watch watch;
    private final CompletableFuture<Void> writing;
    private volatile boolean closing;

    Bystander(String address) throws InterruptedException {
        // The lease outlasts a busy machine, where the default of ten seconds can pass without a renewal.
        store = Store.builder().leaseTtl(Duration.ofMinutes(1)).connect(client -> client.addresses(address));
        hold = store.lock(KEY).acquire();
        watch = store.keys().watch(Span.of(KEY), write() + 1, heard::add);
        writing = CompletableFuture.runAsync(this::writeAndListen, task -> new Thread(task, KEY).start());
    }

    private long write() {
        Result.Txn result =
                store.keys().txn(Op.when(hold.guard()).then(Op.put(KEY, "x"))).join();
        assertThat(result.succeeded()).as("the lock's key is there").isTrue();
        return result.revision();
    }

    private void writeAndListen() {
        try {
            for (boolean last = false; !last; ) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50)); // Only limits the rate.
                last = closing;
                long revision = write();
                assertThat(heard.poll(1, TimeUnit.MINUTES))
                        .as("the events of revision %d; the watch: %s", revision, watch.ended())
                        .extracting(event -> event.entry().modRevision())
                        .containsExactly(revision);
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        try (store) {
            closing = true;
            writing.join();
            assertThat(watch.ended()).isNotDone();
            assertThat(hold.isValid()).as("the hold is valid").isTrue();
            hold.close();
        }
    }
}
