package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A client that keeps a lock and a watch, and works all the time. It repeats nothing, so it notices every failure. */
final class Bystander implements AutoCloseable {
    private static final String VALUE = "v".repeat(10_000);
    private static final int TTL_SECONDS = 60;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final RawClient client;
    private final long lease;
    private final String lock;
    private final RawClient.Exchange renewals;
    private final RawClient.Exchange watch;
    private final Future<?> work;

    Bystander(RawClient client) {
        this.client = client;
        lease = client.call(RawClient.GRANT, 1, TTL_SECONDS).number(2);
        lock = client.call(RawClient.LOCK, 1, "bystander/kept", 2, lease).text(2);
        renewals = client.open(RawClient.KEEP_ALIVE);
        watch = newWatch();
        work = thread.scheduleWithFixedDelay(this::round, 0, 200, TimeUnit.MILLISECONDS);
    }

    private RawClient.Exchange newWatch() {
        RawClient.Exchange stream = client.open(RawClient.WATCH).send(1, Fields.of(1, "bystander"));
        assertThat(stream.next().flag(4)).as("refused").isFalse();
        return stream;
    }

    private void round() {
        assertThat(renewals.send(1, lease).next().number(3)).isEqualTo(TTL_SECONDS);
        long revision = client.call(RawClient.PUT, 1, "bystander", 2, VALUE).revision();
        assertThat(watch.next().messages(11))
                .map(event -> event.message(2).number(3))
                .containsExactly(revision);
        assertThat(client.call(RawClient.RANGE, 1, "bystander").message(2).text(5))
                .isEqualTo(VALUE);
        assertThat(client.call(RawClient.RANGE, 1, lock).number(4)).isOne();
        client.call(
                RawClient.UNLOCK,
                1,
                client.call(RawClient.LOCK, 1, "bystander/passed", 2, lease).text(2));
        newWatch().cancel();
    }

    /** Makes one more round, and throws what any round has failed with. */
    void assertUndisturbed() throws InterruptedException, ExecutionException {
        if (!work.isDone()) {
            thread.submit(this::round).get();
        }
        if (work.isDone()) {
            work.get();
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        client.close();
    }
}
