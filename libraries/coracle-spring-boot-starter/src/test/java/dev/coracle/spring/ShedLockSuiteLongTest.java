package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.Watch;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** ShedLock's own tests for providers. They sleep, and so take half a minute. */
@Tag("long")
class ShedLockSuiteLongTest extends AbstractExtensibleLockProviderIntegrationTest {
    @RegisterExtension
    static final StoreExtension CLUSTER = new StoreExtension();

    /** Shorter than the locks that the suite expects to be held, so that a key which merely expires fails the test. */
    private static final Duration SHORT_TTL = Duration.ofMillis(100);

    private final Keys keys = CLUSTER.store().keys();

    /** The provider's time passes only while a test sleeps. A busy machine could not confirm a lock of 2 ms in time. */
    private final AtomicLong nowNanos = new AtomicLong();

    private final ExtensibleLockProvider provider = new StoreLockProvider(keys, nowNanos::get);

    @Override
    protected ExtensibleLockProvider getLockProvider() {
        return provider;
    }

    @Override
    protected void sleepFor(Duration duration) {
        super.sleepFor(duration);
        nowNanos.addAndGet(duration.toNanos());
    }

    @Override
    protected void assertLocked(String name) {
        assertThat(read(name).entries()).hasSize(1);
    }

    /** The store removes a key a little after its time. */
    @Override
    protected void assertUnlocked(String name) {
        Result.Get found = read(name);
        found.first().ifPresent(entry -> {
            CompletableFuture<Boolean> removed = new CompletableFuture<>();
            Watch watch = keys.watch(
                    Span.of(entry.key()),
                    found.revision() + 1,
                    events -> removed.complete(events.get(0).isDeletion()));
            assertThat(keys.lease(entry.lease())
                            .handle((lease, ended) -> ended == null ? lease.ttl() : Duration.ZERO)
                            .join())
                    .isLessThan(SHORT_TTL);
            assertThat(removed).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(true);
            watch.close();
        });
    }

    private Result.Get read(String name) {
        return keys.get(Op.get(Span.of("shedlock:" + name))).join();
    }

    /** With more than the default of 100 ms for the key's removal. */
    @Test
    @Override
    public void shouldLockAtLeastFor() throws InterruptedException {
        doTestShouldLockAtLeastFor(3000);
    }
}
