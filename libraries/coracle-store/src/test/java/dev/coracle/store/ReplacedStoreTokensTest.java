package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupRestore;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.StoreRevisions;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The fencing tokens of a hosted store whose group is replaced by an empty one. */
@Tag("slow")
class ReplacedStoreTokensTest {
    private static final long SMALL_LIMIT = 100_000_000_000_000L;

    private RaftHost host;
    private HostClient operator;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        host = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder)
                .segmentBytes(4 << 20)
                .requestTimeout(Hosts.PATIENCE)
                .type(Store.TYPE)
                .start();
        host.create(Store.GROUP, Store.TYPE).join();
        operator = HostClient.builder()
                .addresses(host.raftAddress())
                .requestTimeout(Hosts.PATIENCE)
                .open();
    }

    @AfterEach
    void stop() {
        operator.close();
        host.close();
    }

    private long token() throws Exception {
        try (Store store = Hosts.patient().connect(client -> client.addresses(host.raftAddress()));
                Hold hold = store.lock("billing").acquire()) {
            return hold.token();
        }
    }

    @ParameterizedTest
    @EnumSource
    void theyKeepIncreasingInAnEmptiedGroup(StoreRevisions revisions) throws Exception {
        long last = token();
        assertThat(last).isLessThan(10);
        for (int i = 0; i < 2; i++) {
            operator.restore(GroupRestore.empty(Store.GROUP).replacing().revisions(revisions));
            long next = token();
            assertThat(next).isGreaterThan(last);
            assertThat(next < SMALL_LIMIT).isEqualTo(revisions == StoreRevisions.SMALL);
            last = next;
        }

        Hosts.replica(host).close();
        host.restart(Store.GROUP).join();
        assertThat(token()).as("a restart is no replacement").isBetween(last + 1, last + 10);
    }

    @Test
    void theyKeepIncreasingInARecreatedGroup() throws Exception {
        long last = token();
        for (int i = 0; i < 2; i++) {
            host.delete(Store.GROUP).join();
            host.create(Store.GROUP, Store.TYPE).join();
            long next = token();
            assertThat(next).isGreaterThan(last);
            last = next;
        }
    }
}
