package dev.coracle.transport.tcp.internal.dial;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DnsChangeDetectorTest {
    private static final String ADDRESS = "store-0.store:7000";

    private final List<Runnable> checks = new ArrayList<>();
    private final List<String> moved = new ArrayList<>();
    private boolean connected = true;
    private List<InetAddress> published = List.of();
    private final DnsChangeDetector watch = new DnsChangeDetector(
            checks::add, address -> CompletableFuture.completedFuture(published), address -> connected, moved::add);

    private static InetAddress ip(int last) throws UnknownHostException {
        return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) last});
    }

    private void checkWith(InetAddress... ips) {
        published = List.of(ips);
        assertThat(checks).hasSize(1);
        checks.remove(0).run();
    }

    @Test
    void aConnectionIsGivenUpOnceItsNameLeadsElsewhere() throws UnknownHostException {
        watch.onReached(ADDRESS, new InetSocketAddress(ip(1), 7000));
        watch.onReached(ADDRESS, new InetSocketAddress(ip(1), 7000));
        checkWith(ip(1));
        checkWith(ip(2), ip(1));
        checkWith();
        assertThat(moved).isEmpty();

        checkWith(ip(2));
        assertThat(moved).containsExactly(ADDRESS);
        assertThat(checks).isEmpty();
    }

    @Test
    void aNameIsCheckedOnlyWhileItIsInUse() throws UnknownHostException {
        connected = false;
        watch.onReached(ADDRESS, new InetSocketAddress(ip(1), 7000));
        checkWith(ip(1));
        assertThat(checks).isEmpty();

        watch.onReached(ADDRESS, new InetSocketAddress(ip(1), 7000));
        checkWith(ip(2));
        assertThat(moved).containsExactly(ADDRESS);
    }

    @Test
    void anIpAddressIsNeverChecked() throws UnknownHostException {
        watch.onReached("127.0.0.1:7000", new InetSocketAddress(ip(1), 7000));
        watch.onReached("[::1]:7000", new InetSocketAddress(ip(1), 7000));
        assertThat(checks).isEmpty();
    }
}
