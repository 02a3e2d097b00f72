package dev.coracle.transport.grpc.internal.port;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class LoggedHostsTest {
    @Test
    void eachHostIsAddedOnce() throws Exception {
        LoggedHosts hosts = new LoggedHosts();
        assertThat(hosts.add(InetSocketAddress.createUnresolved("127.0.0.1", 1)))
                .isTrue();
        assertThat(hosts.add(InetSocketAddress.createUnresolved("127.0.0.1", 2)))
                .isFalse();
        assertThat(hosts.add(InetSocketAddress.createUnresolved("127.0.0.2", 1)))
                .isTrue();
    }
}
