package dev.coracle.node.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Look-ups beside a name server that does not answer. */
class AsyncDnsResolverTest {
    @Test
    void aHangingLookupIsSharedAndDelaysNoOtherName() throws Exception {
        List<InetAddress> loopback = List.of(InetAddress.getLoopbackAddress());
        CompletableFuture<List<InetAddress>> late = new CompletableFuture<>();
        AtomicInteger asked = new AtomicInteger();
        AsyncDnsResolver lookups = new AsyncDnsResolver(DaemonThreadFactory.named("lookup"), host -> {
            asked.incrementAndGet();
            return host.equals("quick") ? loopback : late.join();
        });
        lookups.find("silent0").cancel(false);
        List<CompletableFuture<List<InetAddress>>> waiting = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            waiting.add(lookups.find("silent" + i % 10));
        }
        assertThat(lookups.find("quick").get(20, TimeUnit.SECONDS)).isEqualTo(loopback);
        late.complete(loopback);
        for (var lookup : waiting) {
            assertThat(lookup.get(20, TimeUnit.SECONDS)).isEqualTo(loopback);
        }
        assertThat(asked).hasValue(11);
    }

    @Test
    void aNameIsUnknownWhileNoThreadCanStartAndResolvesAfterwards() throws Exception {
        List<InetAddress> loopback = List.of(InetAddress.getLoopbackAddress());
        LimitedThreadFactory threads = new LimitedThreadFactory(0);
        AsyncDnsResolver lookups = new AsyncDnsResolver(threads, host -> loopback);
        assertThat(lookups.find("peer")).isCompletedWithValue(List.of());
        threads.allow(1);
        assertThat(lookups.find("peer").get(20, TimeUnit.SECONDS)).isEqualTo(loopback);
    }
}
