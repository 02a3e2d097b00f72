package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.MemberChanges;
import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.raft.Check;
import dev.coracle.sim.SimDisk;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a copy of a data directory, such as a backup or a cloned machine, cannot run as the original member. */
@Tag("slow")
class CopiedDirectoryTest {
    private static final Duration LONG = Duration.ofSeconds(20);

    private final SimulatedCluster<Long, Long> cluster =
            new SimulatedCluster<>(1, Sum::new, Codec.int64(), Codec.int64(), builder -> builder.segmentBytes(16_384));

    /** The host of a follower. */
    private int follower;

    private static final class Sum implements StateMachine<Long, Long> {
        private long sum;

        @Override
        public Long apply(Long number) {
            sum += number;
            return sum;
        }

        @Override
        public PinnedState snapshot() {
            long pinned = sum;
            return out -> new DataOutputStream(out).writeLong(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = new DataInputStream(in).readLong();
        }
    }

    @BeforeEach
    void begin() {
        for (int host = 0; host < 3; host++) {
            cluster.addHost();
        }
        for (int host = 0; host < 3; host++) {
            cluster.startFirst(host, 3);
        }
        until(() -> cluster.leader() >= 0 && allRun());
        follower = (cluster.leader() + 1) % 3;
        propose(10);
    }

    @AfterEach
    void end() {
        cluster.close();
    }

    private boolean allRun() {
        return List.of(0, 1, 2).stream().allMatch(host -> cluster.member(host) != null);
    }

    private void until(BooleanSupplier condition) {
        assertThat(cluster.runUntil(condition, LONG)).as("in time: %s", cluster).isTrue();
    }

    private void propose(int times) {
        for (int i = 0; i < times; i++) {
            until(() -> cluster.leader() >= 0);
            Raft<Long, Long, ?> leader = cluster.member(cluster.leader());
            assertThat(leader).isNotNull();
            CompletableFuture<Long> sum = leader.propose(1L);
            assertThat(cluster.runUntilDone(sum, LONG)).isTrue();
        }
    }

    /** Stops the member on a host, copies its disk, and restarts the member. Returns the copy. */
    private SimDisk copyOfStopped(int host) {
        closeAndAwait(host);
        SimDisk copy = cluster.internals().processes().host(host).disk().copy();
        restart(host);
        return copy;
    }

    private void closeAndAwait(int host) {
        cluster.close(host);
        until(() -> !cluster.isUp(host));
    }

    private void restart(int host) {
        cluster.startFirst(host, 3);
        requireRunning(host);
    }

    private void requireRunning(int host) {
        until(() -> cluster.member(host) != null);
        cluster.run(Duration.ofSeconds(4));
        assertThat(cluster.isUp(host)).as("still runs: %s", cluster).isTrue();
    }

    private void requireRefused(int host) {
        until(() -> cluster.stopReason(host) != null);
        StopReason reason = cluster.stopReason(host);
        assertThat(reason.kind()).isEqualTo(StopReason.Kind.FAILED);
        if (reason.cause() instanceof Check.LostEntriesException) {
            // The copy stopped before it was refused: the leader told it of entries that the original had acknowledged
            // and it lacks.
            return;
        }
        assertThat(reason.cause())
                .isInstanceOfSatisfying(
                        StartException.class,
                        refusal -> assertThat(refusal.kind()).isEqualTo(StartException.Kind.IDENTITY));
        assertThat(reason.text()).contains("/data").contains("copy");
    }

    @Test
    void anOlderCopyThatIsPutBackIsRefusedHoweverOftenItStarts() {
        SimDisk copy = copyOfStopped(follower);
        propose(20);
        closeAndAwait(follower);
        cluster.internals().putCopy(follower, copy, follower + 1L);
        for (int i = 0; i < 40; i++) {
            cluster.startFirst(follower, 3);
            requireRefused(follower);
            until(() -> !cluster.isUp(follower));
        }
        propose(1);
    }

    @Test
    void theDirectoryThatRanLastIsLetInAfterAnOlderCopyWasRefused() {
        SimDisk copy = copyOfStopped(follower);
        closeAndAwait(follower);
        SimDisk right = cluster.internals().processes().host(follower).disk();
        cluster.internals().putCopy(follower, copy, follower + 1L);
        cluster.startFirst(follower, 3);
        requireRefused(follower);
        until(() -> !cluster.isUp(follower));

        cluster.internals().processes().host(follower).replaceDisk(right);
        restart(follower);
    }

    @Test
    void aCloneOfAStoppedMemberIsRefusedWhileTheOriginalRuns() {
        int host = cluster.addHost();
        cluster.internals().putCopy(host, copyOfStopped(follower), follower + 1L);
        cluster.startJoining(host, List.of(0, 1, 2));
        requireRefused(host);
        assertThat(allRun()).isTrue();
        propose(1);
    }

    @Test
    void aCloneOfARunningMemberIsRefusedWhileTheOriginalAnswers() {
        int host = cluster.addHost();
        SimDisk copy = cluster.internals().processes().host(follower).disk().copy();
        cluster.internals().putCopy(host, copy, follower + 1L);
        cluster.startJoining(host, List.of(0, 1, 2));
        requireRefused(host);
        assertThat(allRun()).isTrue();
        propose(1);
    }

    @Test
    void aCloneOfAMemberThatCouldNotRecordItsStartIsRefused() {
        int original = cluster.addHost();
        SimDisk disk = cluster.internals().processes().host(original).disk();
        failToRecordStarts(disk);
        cluster.startJoining(original, List.of(0, 1, 2));
        requireRunning(original);
        disk.clearFault();
        int clone = cluster.addHost();
        cluster.internals().putCopy(clone, disk.copy(), cluster.internals().id(original));
        cluster.startJoining(clone, List.of(0, 1, 2));
        requireRefused(clone);
        requireRunning(original);
    }

    /** The clone of the only voter elects itself whatever the others say, but they accept nothing from it. */
    @Test
    void aCloneThatCannotRecordItsStartIsRefused() {
        int clone = cluster.addHost();
        cluster.internals()
                .putCopy(
                        clone,
                        cluster.internals().processes().host(follower).disk().copy(),
                        cluster.internals().id(follower));
        failToRecordStarts(cluster.internals().processes().host(clone).disk());
        cluster.startJoining(clone, List.of(0, 1, 2));
        requireRefused(clone);
        requireRunning(follower);
    }

    private static void failToRecordStarts(SimDisk disk) {
        disk.setFault((operation, path) -> {
            if (path.endsWith("starts")) {
                throw new IOException("Input/output error");
            }
        });
    }

    @Test
    void aCloneOfTheOnlyVoterIsRefusedAndHarmsNoLearner() {
        int leader = cluster.leader();
        for (int host = 0; host < 3; host++) {
            if (host != leader) {
                long id = host + 1L;
                cluster.internals()
                        .onMember(
                                leader,
                                "Raft.change/1",
                                raft -> raft.change(MemberChanges.none().demote(id)));
                until(() -> cluster.member(leader).members().stream()
                        .anyMatch(member -> member.id() == id && member.role() == Member.Role.LEARNER));
            }
        }
        int host = cluster.addHost();
        cluster.internals()
                .putCopy(
                        host,
                        cluster.internals().processes().host(leader).disk().copy(),
                        leader + 1L);
        cluster.startJoining(host, List.of(0, 1, 2));
        propose(20);
        requireRefused(host);
        assertThat(allRun()).isTrue();
        propose(1);
    }

    @Test
    void aDirectoryThatWasMovedToAnotherMachineIsLetInAlsoWhenThePowerFailedBefore() {
        cluster.crash(follower);
        SimDisk moved = cluster.internals().processes().host(follower).disk().copy();
        int host = cluster.addHost();
        cluster.internals().putCopy(host, moved, follower + 1L);
        cluster.startJoining(host, List.of(0, 1, 2));
        requireRunning(host);
        propose(1);
    }

    @Test
    void aMemberThatFailedManyStartsIsAdmittedOnceItIsRepaired() {
        for (int i = 0; i < 50; i++) {
            cluster.kill(follower);
            cluster.isolate(follower);
            cluster.startFirst(follower, 3);
            until(() -> cluster.member(follower) != null);
        }
        cluster.kill(follower);
        cluster.mend();
        restart(follower);
    }

    /** Released versions neither record their starts in a file nor report them to their peers. */
    @Test
    void aMemberMayRunAReleasedVersionInBetween() {
        SimDisk disk = cluster.internals().processes().host(follower).disk();
        for (int i = 0; i < 3; i++) {
            closeAndAwait(follower);
            disk.setFault((operation, path) -> {
                if (path.endsWith("starts")) {
                    throw new IOException("not known");
                }
            });
            restart(follower);
            disk.clearFault();
            closeAndAwait(follower);
            restart(follower);
        }
    }

    @Test
    void aWholeClusterIsPutBackFromCopiesOfOneTime() {
        // Let most copies have the last term, because the simulation would take its reuse for a second leader.
        SimDisk first = copyOfStopped(0);
        cluster.runUntilDone(cluster.member(0).transferLeadership(1), LONG);
        List<SimDisk> copies = List.of(first, copyOfStopped(1), copyOfStopped(2));
        propose(5);
        for (int host = 0; host < 3; host++) {
            cluster.crash(host);
            cluster.internals().putCopy(host, copies.get(host), host + 1L);
        }
        for (int host = 0; host < 3; host++) {
            cluster.startFirst(host, 3);
        }
        until(() -> cluster.leader() >= 0 && allRun());
        cluster.run(Duration.ofSeconds(3));
        assertThat(allRun()).isTrue();
    }

    @Test
    void aFullDiskDoesNotGetAMemberRefusedAsACopy() {
        SimDisk disk = cluster.internals().processes().host(follower).disk();
        disk.setCapacity(disk.usedBytes());
        closeAndAwait(follower);
        restart(follower);
        closeAndAwait(follower);
        restart(follower);
        disk.setCapacity(Long.MAX_VALUE);
        closeAndAwait(follower);
        restart(follower);
    }

    @Test
    void aMemberIsLetInByOneThatMissedMoreStartsThanItsHistoryHolds() {
        int leader = cluster.leader();
        int third = 3 - leader - follower;
        cluster.isolate(leader);
        for (int i = 0; i < 40; i++) {
            cluster.kill(follower);
            cluster.startFirst(follower, 3);
            until(() -> cluster.member(follower) != null);
            assertThat(cluster.runUntilDone(cluster.member(third).propose(1L), LONG))
                    .isTrue();
        }
        cluster.mend();
        cluster.kill(third);
        requireRunning(follower);
        propose(1);
    }
}
