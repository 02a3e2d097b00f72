package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.machine.ConfChangeContextCodec;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.node.FileDisk;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Mutations;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class StoppedMemberTest {
    private static final long SEED = 20_261_223;

    @TempDir
    private Path root;

    private Cluster cluster;

    @BeforeEach
    void create() {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private List<Long> recover(String name) throws Exception {
        try (StoppedMember member = StoppedMember.open(cluster.directory(name))) {
            List<Long> members = member.members();
            member.beginNewCluster();
            return members;
        }
    }

    @Test
    void aSurvivorGoesOnAloneWithAllThatItHas() throws Exception {
        List<Member> members = Cluster.listed(3);
        List<Raft<String, Long, Journal>> lost = cluster.startListed(members);
        Raft<String, Long, Journal> leader = Cluster.leaderOf(lost);
        leader.propose("one").join();
        leader.snapshot().join();
        leader.propose("two").join();
        String survivor = Cluster.nameOf(leader.id());
        for (Member member : members) {
            if (member.id() != leader.id()) {
                cluster.stop(Cluster.nameOf(member.id()));
            }
        }
        // No majority has it, and the leader's log may.
        assertThatThrownBy(() -> leader.propose("three", Duration.ofMillis(200)).join())
                .hasCauseInstanceOf(RaftException.class)
                .cause()
                .extracting(failure -> ((RaftException) failure).certainty())
                .isEqualTo(RaftException.Certainty.UNKNOWN);
        cluster.stop(survivor);

        assertThat(recover(survivor)).containsExactly(1L, 2L, 3L);

        // As it was always started, with the list of the old members.
        Raft<String, Long, Journal> alone = cluster.startListed(members.get((int) leader.id() - 1), members);
        assertThat(Cluster.lines(alone)).containsExactly("one", "two", "three");
        assertThat(alone.members()).extracting(Member::id).containsExactly(leader.id());
        Raft<String, Long, Journal> joined = cluster.start("d", builder -> builder.join(alone.raftAddress()));
        assertThat(joined.id()).isEqualTo(4);
        assertThat(joined.propose("four").join()).isEqualTo(4);

        // One of the old ones that comes back after all is heard, and stays out.
        cluster.startListed(members.get(leader.id() == 1 ? 1 : 0), members);
        Await.until("news of it", () -> !alone.status().warnings().isEmpty());
        assertThat(alone.members()).extracting(Member::id).containsExactly(leader.id(), 4L);
    }

    @Test
    void aLearnerSurvivesToo() throws Exception {
        Raft<String, Long, Journal> first = cluster.start("a");
        Raft<String, Long, Journal> learner =
                cluster.start("b", builder -> builder.join(first.raftAddress()).learner(true));
        first.propose("one").join();
        assertThat(Cluster.lines(learner)).containsExactly("one");
        cluster.stop("a");
        cluster.stop("b");

        recover("b");
        Raft<String, Long, Journal> alone = cluster.start("b");
        assertThat(alone.propose("two").join()).isEqualTo(2);
        assertThat(alone.members()).extracting(Member::id).containsExactly(2L);
    }

    @Test
    void aJointConfigurationAtTheEndOfTheLogIsLeft() throws Exception {
        cluster.start("a").propose("one").join();
        cluster.stop("a");
        Path directory = cluster.directory("a");
        FileDisk disk = new FileDisk();
        FileSnapshotStore snapshots = FileSnapshotStore.open(disk, directory.resolve("snap"), 0);
        try (WalLogStore log = WalLogStore.open(disk, directory.resolve("wal"), snapshots, WalOptions.DEFAULTS)) {
            long next = log.recover(0).lastIndex() + 1;
            ConfChangeV2 change = new ConfChangeV2(
                    ConfChangeTransition.JOINT_EXPLICIT,
                    List.of(
                            new ConfChangeSingle(ConfChangeType.ADD_NODE, 7),
                            new ConfChangeSingle(ConfChangeType.ADD_NODE, 8),
                            new ConfChangeSingle(ConfChangeType.REMOVE_NODE, 1)),
                    ConfChangeContextCodec.encode(
                            new MemberTable.Details("127.0.0.1:7", 7),
                            new MemberTable.Details("127.0.0.1:8", 8),
                            MemberTable.Details.NOTHING));
            log.append(
                    0,
                    HardState.EMPTY,
                    List.of(new Entry(9, next, EntryType.CONF_CHANGE_V2, EtcdConfChangeCodec.INSTANCE.encode(change))));
            log.sync();
        }
        assertThat(recover("a")).containsExactly(1L, 7L, 8L);
        Raft<String, Long, Journal> alone = cluster.start("a");
        assertThat(alone.propose("two").join()).isEqualTo(2);
        assertThat(alone.members()).extracting(Member::id).containsExactly(1L);
        cluster.stop("a");

        // Once more is no harm.
        assertThat(recover("a")).containsExactly(1L);
        assertThat(Cluster.lines(cluster.start("a"))).containsExactly("one", "two");
    }

    private void restore(byte[] backup, String name) throws Exception {
        StoppedMember.restore(new ByteArrayInputStream(backup), cluster.directory(name));
    }

    @Test
    void aBackupToAFileLeavesOtherFilesAlone(@TempDir Path folder) throws Exception {
        Raft<String, Long, Journal> raft = cluster.start("a");
        raft.propose("one").join();
        Path other = Files.writeString(folder.resolve("backup.tmp"), "mine");

        try (ClusterClient client = ClusterClient.open(List.of(raft.raftAddress()))) {
            client.backup(folder.resolve("backup"));
        }

        assertThat(other).hasContent("mine");
        assertThat(folder.toFile().list()).containsExactlyInAnyOrder("backup", "backup.tmp");
        restore(Files.readAllBytes(folder.resolve("backup")), "x");
        assertThat(Cluster.lines(cluster.start("x"))).containsExactly("one");
    }

    @Test
    void aBackupOfARunningClusterBeginsAnotherOne() throws Exception {
        List<Raft<String, Long, Journal>> rafts = cluster.startListed(Cluster.listed(3));
        ClientSession<String, Long> session = rafts.get(0).openSession().join();
        session.propose("one").join();
        rafts.get(1).propose("two").join();
        // The leader's own entries must not fall between the two backups.
        Await.until(() ->
                Files.readString(cluster.directory("c").resolve("cluster")).contains("lowest-level=11"));
        assertThat(Cluster.lines(rafts.get(2))).containsExactly("one", "two");
        Internals.awaitRecordedOutcomes(rafts.get(2));
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        rafts.get(2).backup(backup);
        ByteArrayOutputStream called = new ByteArrayOutputStream();
        try (ClusterClient client = ClusterClient.open(
                List.of(Cluster.freeAddresses(1).get(0), rafts.get(2).raftAddress()))) {
            client.backup(called);
        }
        // But the time.
        assertThat(called.size()).isEqualTo(backup.size());
        rafts.get(0).propose("three").join();

        long beforeMillis = System.currentTimeMillis();
        restore(called.toByteArray(), "x");
        Raft<String, Long, Journal> other = cluster.start("x");
        assertThat(other.id()).isEqualTo(3);
        assertThat(Cluster.lines(other)).containsExactly("one", "two");
        assertThat(other.members()).extracting(Member::id).containsExactly(3L);
        assertThat(other.session(session.id(), 1).propose("one").join()).isEqualTo(1);
        Raft<String, Long, Journal> joined = cluster.start("y", builder -> builder.join(other.raftAddress()));
        assertThat(Cluster.lines(joined)).containsExactly("one", "two");
        assertThat(ClusterIds.isRestored(joined.clusterId())).isTrue();
        assertThat(ClusterIds.isRestored(rafts.get(2).clusterId())).isFalse();
        assertThat(joined.status().term()).isGreaterThan(beforeMillis);
        joined.snapshot().join();
        cluster.stop("y");
        assertThat(Cluster.lines(cluster.start("y"))).containsExactly("one", "two");
        // The first cluster goes on.
        assertThat(Cluster.lines(rafts.get(2))).containsExactly("one", "two", "three");
    }

    @Test
    void aBackupOfAStoppedMemberHasItsLogToo() throws Exception {
        for (boolean snapshot : new boolean[] {false, true}) {
            String name = snapshot ? "a" : "b";
            Raft<String, Long, Journal> raft = cluster.start(name);
            raft.propose("one").join();
            if (snapshot) {
                raft.snapshot().join();
            }
            raft.propose("two").join();
            cluster.stop(name);
            ByteArrayOutputStream backup = new ByteArrayOutputStream();
            try (StoppedMember member = StoppedMember.open(cluster.directory(name))) {
                member.backup(backup);
            }
            restore(backup.toByteArray(), name + "2");
            assertThat(Cluster.lines(cluster.start(name + "2"))).containsExactly("one", "two");
        }
    }

    /** Written by the first version that had backups: two entries behind a snapshot of one. */
    @Test
    void aBackupOfTheFirstFormatIsRead() throws Exception {
        Path file = Path.of("src/test/resources/backup-1");
        if (Boolean.getBoolean("coracle.write.fixtures")) {
            Raft<String, Long, Journal> raft = cluster.start("a");
            raft.openSession().join().propose("one").join();
            raft.snapshot().join();
            raft.propose("two").join();
            cluster.stop("a");
            try (StoppedMember member = StoppedMember.open(cluster.directory("a"));
                    OutputStream out = Files.newOutputStream(file)) {
                member.backup(out);
            }
        }
        restore(Files.readAllBytes(file), "b");
        assertThat(Cluster.lines(cluster.start("b"))).containsExactly("one", "two");
    }

    private static void read(byte[] backup) throws Exception {
        GroupBackupFormat.Reader reader = new GroupBackupFormat.Reader(new ByteArrayInputStream(backup));
        reader.data().transferTo(OutputStream.nullOutputStream());
        reader.readEntries(entry -> {});
    }

    @Test
    void aDamagedBackupIsRefused() throws Exception {
        Raft<String, Long, Journal> raft = cluster.start("a");
        raft.propose("one").join();
        raft.snapshot().join();
        raft.propose("two").join();
        cluster.stop("a");
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (StoppedMember member = StoppedMember.open(cluster.directory("a"))) {
            member.backup(backup);
        }
        byte[] sound = backup.toByteArray();
        Mutations mutations = new Mutations("a backup", SEED);
        for (int round = 0; round < 2_000; round++) {
            byte[] mutated = mutations.mutated(sound);
            // Bytes behind a backup are not read. An insertion into its checksum may leave that as it was.
            if (!Arrays.equals(mutated, 0, Math.min(mutated.length, sound.length), sound, 0, sound.length)) {
                assertThatThrownBy(() -> read(mutated)).as("round %d", round).isInstanceOf(IOException.class);
            }
        }
        sound[sound.length - 1]++;
        assertThatThrownBy(() -> restore(sound, "b")).hasMessageContaining("checksum");
        assertThatThrownBy(() -> StoppedMember.open(cluster.directory("b"))).hasMessageContaining("holds no member");
        assertThatThrownBy(() -> restore(sound, "a")).hasMessageContaining("restore into an empty directory");
        assertThatThrownBy(() -> cluster.start("b")).hasMessageContaining("did not finish. Run it");
        restore(backup.toByteArray(), "b");
        assertThat(Cluster.lines(cluster.start("b"))).containsExactly("one", "two");
    }

    @Test
    void whereNothingCanBeRecoveredTheReasonIsSaid() throws Exception {
        assertThatThrownBy(() -> recover("nowhere"))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("holds no member");
        assertThat(root.resolve("nowhere")).doesNotExist();
        Raft<String, Long, Journal> first = cluster.start("a");
        assertThatThrownBy(() -> recover("a")).hasMessageContaining("in use by another member");
        cluster.start("b", builder -> builder.join(first.raftAddress())).leave().join();
        assertThatThrownBy(() -> recover("b")).hasMessageContaining("left its cluster");
        cluster.stop("a");
        assertThatThrownBy(() -> StoppedMember.open(cluster.directory("a"), (log, snapshots) -> null))
                .hasMessageContaining("uses a different log");
    }
}
