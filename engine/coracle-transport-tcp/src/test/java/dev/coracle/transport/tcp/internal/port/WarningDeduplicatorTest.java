package dev.coracle.transport.tcp.internal.port;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WarningDeduplicatorTest {
    @Test
    void eachHostIsAddedOnce() throws Exception {
        WarningDeduplicator hosts = new WarningDeduplicator();
        assertThat(hosts.add(InetSocketAddress.createUnresolved("127.0.0.1", 1), "reason"))
                .isTrue();
        assertThat(hosts.add(InetSocketAddress.createUnresolved("127.0.0.1", 2), "reason"))
                .isFalse();
        assertThat(hosts.add(InetSocketAddress.createUnresolved("127.0.0.2", 1), "reason"))
                .isTrue();
    }

    @Test
    void aHostGetsAWarningForEachReasonUpToALimit() {
        WarningDeduplicator hosts = new WarningDeduplicator();
        InetSocketAddress host = InetSocketAddress.createUnresolved("127.0.0.1", 1);
        assertThat(IntStream.range(0, 100).filter(i -> hosts.add(host, "reason " + i)))
                .hasSize(16);
    }
}
