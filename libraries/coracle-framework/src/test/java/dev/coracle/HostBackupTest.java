package dev.coracle;

import static dev.coracle.Hosts.SUM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.StoppedHost.Source;
import dev.coracle.internal.hosts.backup.HostBackupHeader;
import dev.coracle.testsupport.Mutations;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Backups of hosts, and the clusters that are founded from them. */
@Timeout(120)
@Tag("slow")
class HostBackupTest {
    private Hosts hosts;

    private interface Writer {
        void to(OutputStream out) throws Exception;
    }

    @BeforeEach
    void create(@TempDir Path directory) {
        hosts = new Hosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private static byte[] bytes(Writer writer) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        writer.to(out);
        return out.toByteArray();
    }

    private static InputStream in(byte[] backup) {
        return new ByteArrayInputStream(backup);
    }

    private static RaftHostBuilder groups(RaftHostBuilder builder) {
        return builder.group("orders", SUM).shards("carts", SUM, 2);
    }

    private static void fill(RaftHost host) {
        host.client("orders", SUM).propose(7L).join();
        host.client("carts/0", SUM).propose(10L).join();
        host.client("carts/1", SUM).propose(11L).join();
    }

    private static void assertFilled(RaftHost host) {
        assertThat(List.of("orders", "carts/0", "carts/1"))
                .map(name -> host.replica(name, SUM)
                        .orElseThrow()
                        .read(sum -> sum.total)
                        .join())
                .containsExactly(7L, 10L, 11L);
    }

    @Test
    @Tag("long")
    void hostsJoinAClusterThatWasRestoredFromRunningHosts() throws Exception {
        hosts.startThree(HostBackupTest::groups);
        fill(hosts.get(1));
        hosts.get(1).replica("orders", SUM).orElseThrow().close();
        assertThatThrownBy(() -> bytes(hosts.get(1)::backup))
                .hasMessageContaining("\"orders\" is not running on this host");
        byte[] backup;
        try (HostClient client = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(Hosts.PATIENCE)
                .open()) {
            backup = bytes(client::backup);
            assertThatThrownBy(() -> bytes(out -> client.backupGroup("carts", out)))
                    .hasMessageContaining("no group");
        }
        hosts.close();

        StoppedHost.restore(hosts.directory(4), Source.host(in(backup)));
        hosts.start(4, groups(hosts.alone(4)));
        assertFilled(hosts.start(5, groups(hosts.alone(5).join(hosts.address(4)))));
        assertFilled(hosts.get(4));
    }

    @Test
    void aRestoreNeedsEachShardOnceAndLeavesNothingThatStartsUntilItIsDone() throws Exception {
        RaftHost first = hosts.start(1, groups(hosts.alone(1)));
        fill(first);
        first.replica("carts/0", SUM).orElseThrow().snapshot().join();
        assertThatThrownBy(() -> StoppedHost.open(hosts.directory(1))).hasMessageContaining("in use");
        first.close();
        assertThatThrownBy(() -> StoppedMember.open(hosts.directory(1))).hasMessageContaining("StoppedHost");
        byte[] some;
        byte[] rest;
        try (StoppedHost stopped = StoppedHost.open(hosts.directory(1))) {
            assertThat(stopped.groups()).containsExactlyInAnyOrder("orders", "carts/0", "carts/1");
            some = bytes(out -> stopped.backup(List.of("orders", "carts/1"), out));
            rest = bytes(out -> stopped.backup(List.of("carts/0"), out));
        }
        Path target = hosts.directory(2);

        assertThatThrownBy(() -> StoppedHost.restore(target, Source.host(in(some))))
                .hasMessageContaining("lack 1 of the 2 shards of \"carts\"");
        assertThatThrownBy(() -> StoppedHost.restore(target, Source.host(in(rest)), Source.host(in(rest))))
                .hasMessageContaining("is in two backups");
        byte[] cut = Arrays.copyOf(rest, rest.length - 1);
        assertThatThrownBy(() -> StoppedHost.restore(target, Source.host(in(some)), Source.host(in(cut))))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("carts/0");
        assertThatThrownBy(() -> groups(hosts.alone(2)).start()).hasMessageContaining("restore");

        StoppedHost.restore(target, Source.host(in(some)), Source.host(in(rest)));
        assertFilled(hosts.start(2, groups(hosts.alone(2))));
    }

    @Test
    void aSingleRaftBecomesAGroupAndBackAgain() throws Exception {
        byte[] single;
        try (var raft = single(1).start()) {
            raft.propose(7L).join();
            single = bytes(raft::backup);
        }
        assertThatThrownBy(() -> StoppedHost.restore(hosts.directory(2), Source.host(in(single))))
                .hasMessageContaining("Source.group");
        GroupType<Long, Long, Hosts.Sum> versioned = SUM.commandVersion(command -> 2);
        StoppedHost.restore(hosts.directory(2), Source.group("orders", versioned, in(single)));
        RaftHost host = hosts.start(2, hosts.alone(2).applicationVersion(2).group("orders", versioned));
        assertThat(host.client("orders", versioned).propose(1L).join()).isEqualTo(8);

        StoppedMember.restore(in(bytes(host.replica("orders", versioned).orElseThrow()::backup)), hosts.directory(3));
        assertThatThrownBy(() -> single(3).start()).hasMessageContaining("version 2");
        try (var raft = single(3).applicationVersion(2).start()) {
            assertThat(raft.propose(1L).join()).isEqualTo(9);
        }

        StoppedHost.restore(hosts.directory(4), Source.host(in(bytes(host::backup))));
        assertThatThrownBy(() -> hosts.alone(4).group("orders", SUM).start()).hasMessageContaining("version 2");
    }

    /** The first version of the format wrote this backup of a stopped host, with the groups of {@link #fill}. */
    private static byte[] fixture() throws IOException {
        try (InputStream in = Objects.requireNonNull(HostBackupTest.class.getResourceAsStream("host-backup-1.hex"))) {
            return HexFormat.of().parseHex(new String(in.readAllBytes(), StandardCharsets.US_ASCII).strip());
        }
    }

    @Test
    void theFixtureIsRestored() throws Exception {
        StoppedHost.restore(hosts.directory(1), Source.host(in(fixture())));
        assertFilled(hosts.start(1, groups(hosts.alone(1))));
    }

    @Test
    void aMutatedListOfGroupsIsRefusedOrUnchanged() throws Exception {
        byte[] sound = fixture();
        HostBackupHeader expected = HostBackupHeader.read(in(sound));
        Mutations mutations = new Mutations("host backup", 20261228);
        for (int round = 0; round < 2_000; round++) {
            try {
                assertThat(HostBackupHeader.read(in(mutations.mutated(sound)))).isEqualTo(expected);
            } catch (IOException refused) {
                // The other allowed outcome.
            }
        }
    }

    private RaftBuilder<Long, Long, Hosts.Sum> single(int number) {
        return Raft.builder(new Hosts.Sum(), Codec.int64(), Codec.int64())
                .raftAddress(hosts.address(number))
                .dataDirectory(hosts.directory(number))
                .segmentBytes(1 << 20);
    }
}
