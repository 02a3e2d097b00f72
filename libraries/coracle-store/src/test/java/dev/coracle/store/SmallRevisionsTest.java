package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupRestore;
import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.ValueStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(120)
class SmallRevisionsTest {
    private static final long LIMIT = 100_000_000_000_000L;

    @TempDir
    Path folder;

    /** Runs the store in a directory for one write, and returns its revision. */
    private long write(String name, boolean withSnapshot) throws Exception {
        try (Store store = OneMember.patient()
                .start(member -> member.raftAddress("127.0.0.1:0")
                        .dataDirectory(folder.resolve(name))
                        .segmentBytes(64 << 10))) {
            long revision = store.keys()
                    .put(Op.put("k", "").withTtl(Duration.ofHours(1)))
                    .join()
                    .revision();
            if (withSnapshot) {
                store.member().orElseThrow().snapshot().join();
            }
            return revision;
        }
    }

    private InputStream backupOf(String name) throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (StoppedMember member = StoppedMember.open(folder.resolve(name))) {
            member.backup(backup);
        }
        return new ByteArrayInputStream(backup.toByteArray());
    }

    private void recover(String name, StoreRevisions revisions) throws Exception {
        try (StoppedMember member = StoppedMember.open(folder.resolve(name))) {
            member.beginNewCluster(revisions);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void revisionsRiseAndStaySmallUntilTheyWereLargeOnce(boolean withSnapshots) throws Exception {
        write("first", withSnapshots);
        long earliest = System.currentTimeMillis() / 100 * 1000;
        StoppedMember.restore(backupOf("first"), folder.resolve("second"), StoreRevisions.SMALL);
        long restored = write("second", withSnapshots);
        assertThat(restored).isBetween(earliest, LIMIT);
        recover("second", StoreRevisions.SMALL);
        assertThat(write("second", withSnapshots)).isBetween(restored + 2, LIMIT);

        recover("second", StoreRevisions.LARGE);
        long large = write("second", withSnapshots);
        assertThat(large).isGreaterThan(LIMIT);
        assertThatThrownBy(() -> recover("second", StoreRevisions.SMALL))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("they must not decrease");
        assertThatThrownBy(
                        () -> StoppedMember.restore(backupOf("second"), folder.resolve("third"), StoreRevisions.SMALL))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("they must not decrease");
        assertThat(write("second", false)).isEqualTo(large + 1);
        StoppedMember.restore(backupOf("second"), folder.resolve("third"));
    }

    @Test
    void aStoreOnHostsHasSmallRevisions() throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (Hosts hosts = new Hosts(folder.resolve("old"))) {
            RaftHost host = hosts.add();
            try (Store store = Hosts.patient().on(host)) {
                store.keys().put(Op.put("k", "")).join();
                host.backup(backup);
            }
        }
        long earliest = System.currentTimeMillis() / 100 * 1000;
        StoppedHost.restore(
                folder.resolve("host0"),
                StoreRevisions.SMALL,
                StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray())));
        try (Hosts hosts = new Hosts(folder);
                Store store = Hosts.patient().on(hosts.add())) {
            assertThat(store.keys().put(Op.put("k", "")).join().revision()).isBetween(earliest, LIMIT);
        }
    }

    @Test
    void aStoreRestoredIntoRunningHostsHasSmallRevisions() throws Exception {
        try (Hosts hosts = new Hosts(folder)) {
            RaftHost host = hosts.add();
            try (Store store = Hosts.patient().on(host);
                    HostClient client = HostClient.builder()
                            .addresses(host.members().get(0).address())
                            .requestTimeout(Duration.ofSeconds(30))
                            .open()) {
                store.keys()
                        .put(Op.put("k", "x".repeat(50_000)).withTtl(Duration.ofHours(1)))
                        .join();
                long earliest = System.currentTimeMillis() / 100 * 1000;

                client.restore(replacementOf(host).revisions(StoreRevisions.SMALL));
                assertThat(store.keys().put(Op.put("l", "")).join().revision()).isBetween(earliest, LIMIT);

                client.restore(replacementOf(host));
                assertThat(store.keys().put(Op.put("l", "")).join().revision()).isGreaterThan(LIMIT);
                assertThatThrownBy(() -> client.restore(replacementOf(host).revisions(StoreRevisions.SMALL)))
                        .hasMessageContainingAll("nothing was restored", "they must not decrease");
            }
        }
    }

    private static GroupRestore replacementOf(RaftHost host) throws Exception {
        host.replicas().values().forEach(replica -> replica.snapshot().join());
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        host.backup(backup);
        return GroupRestore.ofHosts(new ByteArrayInputStream(backup.toByteArray()))
                .replacing();
    }

    @Test
    void anotherApplicationIsRefused() throws Exception {
        var counter = new ValueStateMachine<byte[], Long, Long>(
                0L, Codec.int64(), (count, command) -> new ValueStateMachine.Next<>(count + 1, count + 1));
        try (Raft<byte[], Long, ?> raft = Raft.builder(counter, Codec.bytes(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder.resolve("other"))
                .segmentBytes(64 << 10)
                .start()) {
            // The same bytes begin a store.
            raft.propose(new byte[] {0x08, 7, 0x10, 1}).join();
        }
        assertThatThrownBy(() -> recover("other", StoreRevisions.SMALL))
                .hasMessageContaining("not the data of a store");
    }
}
