package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.raft.RoleName;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Elections after a refused connection: early where the leader has waived its lease, and never otherwise. */
@Tag("slow")
class FailoverTest {
    /** Long enough that the simulated delays of disk and network are small against it. */
    private static final long TICK = 100_000_000;

    private static final long TIMEOUT = 10 * TICK;
    private static final long EARLY = 3 * TICK;

    /** No election timer ends sooner after the last heartbeat. */
    private static final long BEFORE_TIMEOUT = 7 * TICK;

    private SimCluster cluster;
    private long leader;
    private long term;
    private long lastNumber;
    private int starts;

    private void start(long seed, int size) {
        start(seed, size, id -> true);
    }

    /** @param upgraded which of the nodes have fast failover */
    private void start(long seed, int size, LongPredicate upgraded) {
        starts = 0;
        cluster = new SimCluster(
                seed,
                id -> new AppendOnlyStateMachine(),
                config -> config.tickNanos(TICK).fastFailover(upgraded.test(++starts)));
        cluster.network().setDelay(100_000, 1_000_000);
        cluster.startFirst(LongStream.rangeClosed(1, size).boxed().toArray(Long[]::new));
        assertThat(cluster.runUntil(() -> cluster.leader() != 0, 10 * TIMEOUT)).isTrue();
        leader = cluster.leader();
        write();
        cluster.run(2 * TICK);
        term = cluster.node(leader).view().term();
    }

    private void write() {
        OutcomeRecordingCallback<@Nullable Object> answer = new OutcomeRecordingCallback<>();
        cluster.node(cluster.leader()).propose(AppendOnlyStateMachine.command(++lastNumber, 8), deadline(), answer);
        assertThat(cluster.runUntil(answer::isDone, TIMEOUT)).isTrue();
    }

    private long deadline() {
        return cluster.clock().nanoTime() + TIMEOUT;
    }

    private boolean reads(long id, boolean byLease) {
        OutcomeRecordingCallback<Long> answer = new OutcomeRecordingCallback<>();
        if (byLease) {
            cluster.node(id).leaseRead(deadline(), answer);
        } else {
            cluster.node(id).read(deadline(), answer);
        }
        return cluster.runUntil(answer::isDone, TICK / 2);
    }

    private List<Long> followers() {
        return cluster.ids().stream().filter(id -> id != leader).toList();
    }

    private void refuse(long follower) {
        cluster.node(follower).inbound().connectionRefused(0, leader);
    }

    /** To the followers, this looks exactly like the end of the leader's process. */
    private void hideLeader() {
        cluster.network().isolate(leader);
        followers().forEach(this::refuse);
    }

    private boolean electsWithin(long nanos) {
        return cluster.runUntil(
                () -> followers().stream()
                        .anyMatch(id -> cluster.node(id).view().role() == RoleName.LEADER),
                nanos);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void aDeadLeaderIsReplacedEarly(int size) {
        for (long seed = 1; seed <= 20; seed++) {
            start(seed, size);
            assertThat(reads(followers().get(0), false)).isTrue();
            cluster.crash(leader);
            followers().forEach(this::refuse);
            assertThat(electsWithin(EARLY)).as("seed %d", seed).isTrue();
            write();
        }
    }

    @Test
    void theVoterWithTheNewestLogWinsThoughTheOtherNoticesLater() {
        for (long seed = 1; seed <= 20; seed++) {
            start(seed, 3);
            long behind = followers().get((int) seed % 2);
            long ahead = followers().get(1 - (int) seed % 2);
            cluster.network().cutLink(leader, behind);
            write();
            cluster.crash(leader);
            refuse(ahead);
            cluster.run(seed * TICK / 20);
            refuse(behind);
            assertThat(electsWithin(EARLY)).as("seed %d", seed).isTrue();
            assertThat(cluster.leader()).isEqualTo(ahead);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void distantVotersDoNotSplitTheirVotes(int size) {
        for (long seed = 1; seed <= 20; seed++) {
            start(seed, size);
            long delayNanos = (20 + 3 * seed) * TICK / 100;
            cluster.network().setDelay(delayNanos, delayNanos);
            cluster.crash(leader);
            followers().forEach(this::refuse);
            assertThat(electsWithin(BEFORE_TIMEOUT)).as("seed %d", seed).isTrue();
            assertThat(cluster.node(cluster.leader()).view().term()).isEqualTo(term + 1);
        }
    }

    /** The reply to a pre-vote waits for the disk, so the second voter may get a grant before its own has left. */
    @Test
    void campaignsAtTheSameMomentDoNotSplitTheVotes() {
        for (long seed = 1; seed <= 40; seed++) {
            start(seed, 3);
            cluster.network().setDelay(TICK / 20, TICK / 20);
            cluster.crash(leader);
            refuse(followers().get(1));
            cluster.run(TIMEOUT / 50);
            refuse(followers().get(0));
            cluster.run(2 * TIMEOUT / 50 + TICK / 25);
            cluster.stallDisk(followers().get(1), seed * TICK / 100);
            assertThat(electsWithin(EARLY)).as("seed %d", seed).isTrue();
        }
    }

    @Test
    void aVoterDoesNotYieldToOneThatItRefuses() {
        for (long seed = 1; seed <= 20; seed++) {
            start(seed, 3);
            cluster.network().cutLink(leader, followers().get(0));
            write();
            cluster.crash(leader);
            followers().forEach(this::refuse);
            assertThat(electsWithin(EARLY)).as("seed %d", seed).isTrue();
        }
    }

    @Test
    void messagesThatADeadLeaderHadSentDoNotPreventIt() {
        start(1, 3);
        cluster.network().setDelay(TICK / 10, TICK / 10);
        cluster.node(leader).read(deadline(), new OutcomeRecordingCallback<>());
        cluster.run(TICK / 20);
        cluster.pause(leader, 10 * TIMEOUT);
        followers().forEach(this::refuse);
        cluster.network().setDelay(100_000, 1_000_000);
        assertThat(electsWithin(EARLY)).isTrue();
    }

    @Test
    void aLeaseKeepsThePromises() {
        for (long seed = 1; seed <= 10; seed++) {
            start(seed, 3);
            assertThat(reads(seed % 2 == 0 ? leader : followers().get(0), true)).isTrue();
            hideLeader();
            assertThat(reads(leader, true)).as("the lease holds").isTrue();
            assertThat(electsWithin(BEFORE_TIMEOUT)).as("seed %d", seed).isFalse();
        }
    }

    @Test
    void aLeaderTakesNoLeaseFromRoundsThatWaiveIt() {
        start(2, 3);
        assertThat(reads(leader, false)).isTrue();
        hideLeader();
        assertThat(reads(leader, true)).isFalse();
        assertThat(electsWithin(EARLY)).isTrue();
    }

    @Test
    void failoverIsEarlyAgainThreeTimeoutsAfterTheLastLeaseRead() {
        start(3, 3);
        assertThat(reads(leader, true)).isTrue();
        cluster.run(3 * TIMEOUT);
        hideLeader();
        assertThat(electsWithin(EARLY)).isTrue();
    }

    @Test
    void aRestartedFollowerWithholdsVotesForOneElectionTimeout() {
        start(4, 3);
        long restarted = followers().get(0);
        cluster.crash(restarted);
        cluster.restart(restarted);
        cluster.run(2 * TICK);
        assertThat(cluster.node(restarted).view().leader()).isEqualTo(leader);
        hideLeader();
        assertThat(electsWithin(BEFORE_TIMEOUT - 2 * TICK)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneFollowerWithABadLinkDeposesNobody(boolean hearsLeader) {
        start(5, 3);
        long follower = followers().get(0);
        for (int i = 0; i < 20; i++) {
            cluster.network().cutLink(follower, leader);
            if (!hearsLeader) {
                cluster.network().cutLink(leader, follower);
            }
            refuse(follower);
            cluster.run(i * TICK / 2);
            write();
            cluster.network().heal();
            cluster.run(2 * TICK);
        }
        assertThat(cluster.ids()).allMatch(id -> cluster.node(id).view().term() == term);
        assertThat(cluster.node(follower).view().leader()).isEqualTo(leader);
    }

    @Test
    void aRefusalByAFollowerChangesNothing() {
        start(6, 3);
        cluster.network().isolate(leader);
        cluster.node(followers().get(0))
                .inbound()
                .connectionRefused(0, followers().get(1));
        cluster.node(followers().get(1))
                .inbound()
                .connectionRefused(0, followers().get(0));
        assertThat(electsWithin(BEFORE_TIMEOUT)).isFalse();
    }

    /** One of the three nodes is older. In some seeds it leads, in the others it follows. */
    @Test
    void besideAnOlderNodeNothingChanges() {
        int ledByOlder = 0;
        for (long seed = 1; seed <= 12; seed++) {
            start(seed, 3, id -> id != 1);
            ledByOlder += leader == 1 ? 1 : 0;
            assertThat(cluster.ids()).allMatch(id -> reads(id, false));
            cluster.run(TIMEOUT + TICK);
            hideLeader();
            assertThat(electsWithin(BEFORE_TIMEOUT)).as("seed %d", seed).isFalse();
            assertThat(electsWithin(10 * TIMEOUT)).isTrue();
        }
        assertThat(ledByOlder).isBetween(1, 11);
    }
}
