package dev.coracle.sim;

import static dev.coracle.raft.ConfChangeType.ADD_LEARNER_NODE;
import static dev.coracle.raft.ConfChangeType.ADD_NODE;
import static dev.coracle.raft.ConfChangeType.REMOVE_NODE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.transport.ForwardedRead;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RoleName;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a follower's term confirms a read, and that no read is stale when it must not. */
class FollowerReadsTest {
    private static final long TICK = SimCluster.TICK_NANOS;
    private static final long JOINER = 9;

    private Nodes nodes;
    private SimCluster cluster;
    private long leader;
    private long follower;
    private long term;

    /** Without check-quorum, a leader that is cut off does not notice that it has been deposed. */
    private void start(int voters, boolean checkQuorum) {
        nodes = new Nodes(1, voters, settings -> settings.checkQuorum(checkQuorum));
        cluster = nodes.cluster;
        leader = nodes.first;
        follower = nodes.others.get(0);
        term = nodes.term();
    }

    private OutcomeRecordingCallback<Long> read(long id) {
        OutcomeRecordingCallback<Long> read = new OutcomeRecordingCallback<>();
        cluster.node(id).read(nodes.deadline(), read);
        return read;
    }

    private OutcomeRecordingCallback<Long> forwardedRead(long id, long sender, long senderTerm) {
        OutcomeRecordingCallback<Long> read = new OutcomeRecordingCallback<>();
        cluster.node(id).read(nodes.deadline(), new ForwardedRead(sender, senderTerm, read));
        return read;
    }

    /** Writes at a leader, and returns the index of the entry. */
    private long write(long id) {
        assertThat(nodes.await(nodes.propose(id)).isDone()).isTrue();
        return cluster.node(id).view().commit();
    }

    private void change(ConfChangeV2 change) {
        OutcomeRecordingCallback<ConfState> result = new OutcomeRecordingCallback<>();
        cluster.node(leader).changeConfiguration(change, nodes.deadline(), result);
        assertThat(nodes.await(result).isDone()).isTrue();
        nodes.run(1);
    }

    private void addLearner() {
        cluster.startJoiner(JOINER);
        change(ConfChangeV2.of(new ConfChangeSingle(ADD_LEARNER_NODE, JOINER)));
    }

    /** Cuts the leader and these members off from the others, and returns the index of a write by the next leader. */
    private long deposeLeaderWith(Long... minority) {
        for (long inside : cluster.ids()) {
            for (long outside : cluster.ids()) {
                if ((inside == leader || List.of(minority).contains(inside))
                        && outside != leader
                        && !List.of(minority).contains(outside)) {
                    cluster.network().cutLink(inside, outside);
                    cluster.network().cutLink(outside, inside);
                }
            }
        }
        assertThat(cluster.runUntil(() -> cluster.leader() != leader, 50 * Nodes.TIMEOUT))
                .isTrue();
        long index = write(cluster.leader());
        assertThat(cluster.node(leader).view().role()).isEqualTo(RoleName.LEADER);
        return index;
    }

    private void assertWaitUntilHealed(long written, List<OutcomeRecordingCallback<Long>> reads) {
        nodes.run(3);
        assertThat(reads).noneMatch(OutcomeRecordingCallback::hasEnded);
        cluster.network().heal();
        reads.forEach(read -> assertThat(nodes.await(read).result()).isGreaterThanOrEqualTo(written));
    }

    /** Returns whether the leader serves a read from this member in less time than a round of heartbeats takes. */
    private boolean confirms(long sender) {
        cluster.network().setDelay(TICK, TICK);
        OutcomeRecordingCallback<Long> read = forwardedRead(leader, sender, term);
        boolean immediate = cluster.runUntil(read::isDone, TICK);
        assertThat(nodes.await(read).isDone()).isTrue();
        return immediate;
    }

    @Test
    void twoOfFiveVotersConfirmNothing() {
        start(5, false);
        long written = deposeLeaderWith(follower);

        assertWaitUntilHealed(written, List.of(read(follower), forwardedRead(leader, follower, term)));
    }

    @Test
    void aLearnerConfirmsNothing() {
        start(3, false);
        addLearner();
        long written = deposeLeaderWith(JOINER);

        assertWaitUntilHealed(written, List.of(read(JOINER), forwardedRead(leader, JOINER, term)));
    }

    @Test
    void aLaterTermConfirmsNothing() {
        start(3, false);
        long written = deposeLeaderWith();
        long later = cluster.node(follower).view().term();

        assertWaitUntilHealed(written, List.of(forwardedRead(leader, follower, later)));
    }

    @Test
    void theLeaderDoesNotCountTwice() {
        start(3, false);
        long written = deposeLeaderWith();

        assertWaitUntilHealed(written, List.of(forwardedRead(leader, leader, term)));
    }

    @Test
    void aDelayedRequestConfirmsNoOtherRead() {
        start(3, false);
        long written = deposeLeaderWith();
        OutcomeRecordingCallback<Long> waiting = read(leader);
        cluster.run(TICK);

        OutcomeRecordingCallback<Long> before = read(leader);
        OutcomeRecordingCallback<Long> delayed = forwardedRead(leader, follower, term);
        OutcomeRecordingCallback<Long> after = read(leader);

        assertThat(nodes.await(delayed).isDone()).isTrue();
        assertWaitUntilHealed(written, List.of(waiting, before, after));
    }

    @Test
    void aFollowersTermStartsNoLease() {
        start(3, true);
        assertThat(nodes.await(read(follower)).isDone()).isTrue();
        assertThat(confirms(follower)).isTrue();
        cluster.network().isolate(leader);

        OutcomeRecordingCallback<Long> leased = new OutcomeRecordingCallback<>();
        cluster.node(leader).leaseRead(nodes.deadline(), leased);

        assertThat(cluster.runUntil(leased::isDone, Nodes.TIMEOUT)).isFalse();
    }

    @Test
    void aReadDoesNotShareARequestThatWasSentBeforeItBegan() {
        start(3, true);
        cluster.network().setDelay(4 * TICK, 4 * TICK);
        OutcomeRecordingCallback<Long> first = read(follower);
        cluster.run(9 * TICK / 2);
        // While the reply is in transit, the other two members commit a write.
        cluster.network().setDelay(1, 1);
        cluster.network().cutLink(leader, follower);
        long written = write(leader);
        cluster.network().setDelay(4 * TICK, 4 * TICK);
        cluster.step();
        cluster.network().heal();

        OutcomeRecordingCallback<Long> second = read(follower);

        assertThat(first.hasEnded()).isFalse();
        assertThat(nodes.await(first).result()).isLessThan(written);
        assertThat(nodes.await(second).result()).isGreaterThanOrEqualTo(written);
    }

    @Test
    void aNewLeaderFirstCommitsAnEntryOfItsTerm() {
        start(3, true);
        cluster.network().setDelay(TICK, TICK);
        long written = write(leader);
        // The followers never learn from this leader that the write is committed.
        cluster.network().isolate(leader);
        cluster.crash(leader);
        assertThat(cluster.runUntil(() -> cluster.leader() != 0, 50 * Nodes.TIMEOUT))
                .isTrue();
        long next = cluster.leader();
        assertThat(cluster.node(next).view().commit()).isLessThan(written);

        long other = next == follower ? nodes.others.get(1) : follower;

        assertThat(nodes.await(forwardedRead(next, other, nodes.term())).result())
                .isGreaterThanOrEqualTo(written);
    }

    @Test
    void aVoterCountsOnlyIfItCompletesBothHalvesOfAJointConfiguration() {
        start(3, true);
        long leaving = nodes.others.get(1);
        addLearner();
        assertThat(List.of(follower, leaving, JOINER)).map(this::confirms).containsExactly(true, true, false);

        change(new ConfChangeV2(
                ConfChangeTransition.JOINT_EXPLICIT,
                List.of(new ConfChangeSingle(ADD_NODE, JOINER), new ConfChangeSingle(REMOVE_NODE, leaving)),
                Bytes.EMPTY));
        assertThat(List.of(follower, leaving, JOINER)).map(this::confirms).containsExactly(true, false, false);

        change(ConfChangeV2.LEAVE_JOINT);
        assertThat(List.of(follower, leaving, JOINER)).map(this::confirms).containsExactly(true, false, true);
    }

    @Test
    void aVoterStopsCountingWhenItIsDemotedOrAFourthIsAdded() {
        start(3, true);
        cluster.startJoiner(JOINER);

        change(ConfChangeV2.of(new ConfChangeSingle(ADD_NODE, JOINER)));
        assertThat(List.of(follower, JOINER)).map(this::confirms).containsExactly(false, false);

        change(ConfChangeV2.of(new ConfChangeSingle(ADD_LEARNER_NODE, follower)));
        assertThat(List.of(follower, JOINER)).map(this::confirms).containsExactly(false, true);
    }

    @Test
    void aLeaderThatHasTransferredItsLeadershipAsksItsSuccessor() {
        start(3, true);
        long successor = nodes.others.get(1);
        assertThat(nodes.transfer(successor).isDone()).isTrue();
        nodes.run(1);
        cluster.network().isolate(leader);
        long written = write(successor);

        assertWaitUntilHealed(
                written, List.of(forwardedRead(leader, follower, term), forwardedRead(leader, follower, nodes.term())));
    }
}
