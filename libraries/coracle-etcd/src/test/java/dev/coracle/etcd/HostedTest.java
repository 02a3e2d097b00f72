package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftHost;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
class HostedTest {

    @Test
    void aServerLastsAsLongAsTheHostsReplicaAndTheStore(@TempDir Path folder) throws Exception {
        try (RaftHost host = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder)
                .segmentBytes(4 << 20)
                .group(Store.GROUP, Store.TYPE)
                .start()) {
            host.awaitLeaders(Await.TIMEOUT).join();
            Store store = Store.builder().requestTimeout(Await.TIMEOUT).on(host);
            EtcdServer.Builder builder = EtcdServer.builder(Members.ANY_PORT);
            try (EtcdServer server = builder.start(store);
                    RawClient client = new RawClient(server)) {
                client.call(RawClient.PUT, 1, "counter:a", 2, "40");
                assertThat(store.counter("a").add(2)).isEqualTo(42);
                store.member().orElseThrow().close();
                Await.until(() -> isClosed(server));
            }
            assertThatThrownBy(() -> builder.start(store))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("this host's replica must run");

            host.restart(Store.GROUP).join();
            try (EtcdServer server = builder.start(store);
                    RawClient client = new RawClient(server)) {
                assertThat(client.call(RawClient.RANGE, 1, "counter:a").number(4))
                        .isEqualTo(1);
                store.close();
                Await.until(() -> isClosed(server));
            }
        }
    }

    private static boolean isClosed(EtcdServer server) {
        URI url = server.urls().get(0);
        try (Socket socket = new Socket(url.getHost(), url.getPort())) {
            return !socket.isConnected();
        } catch (IOException refused) {
            return true;
        }
    }
}
