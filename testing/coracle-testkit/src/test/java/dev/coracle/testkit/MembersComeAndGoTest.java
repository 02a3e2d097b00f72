package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.MemberChanges;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.codec.raftify.ChangeConfigResultType;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that no membership change can stop a cluster whose majority is healthy. */
@Tag("slow")
class MembersComeAndGoTest {
    private static final Duration LONG = Duration.ofMinutes(2);

    private static final class Sum implements StateMachine<Long, Long> {
        private long value;

        @Override
        public Long apply(Long number) {
            value += number;
            return value;
        }

        @Override
        public PinnedState snapshot() {
            long pinned = value;
            return out -> new DataOutputStream(out).writeLong(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            value = new DataInputStream(in).readLong();
        }
    }

    /** The id of the member that the next joiner replaces, or 0 for none. */
    private long replaces;

    /** Whether the next joiner stays a learner. */
    private boolean learner;

    private long seed = 1;

    private SimulatedCluster<Long, Long> cluster;

    @AfterEach
    void end() {
        cluster.close();
    }

    private void begin(int count) {
        cluster = new SimulatedCluster<>(
                seed,
                Sum::new,
                Codec.int64(),
                Codec.int64(),
                builder -> (replaces == 0 ? builder : builder.replaces(replaces))
                        .learner(learner)
                        .segmentBytes(16_384));
        for (int host = 0; host < count; host++) {
            cluster.addHost();
        }
        for (int host = 0; host < count; host++) {
            cluster.startFirst(host, count);
        }
        until(() -> cluster.leader() >= 0);
        for (int host = 0; host < count; host++) {
            int each = host;
            until(() -> cluster.member(each) != null);
        }
    }

    private void until(BooleanSupplier condition) {
        assertThat(cluster.runUntil(condition, LONG)).as("in time: %s", cluster).isTrue();
    }

    private long add(int host, long number) {
        CompletableFuture<Long> sum = member(host).propose(number);
        assertThat(cluster.runUntilDone(sum, LONG)).isTrue();
        return sum.join();
    }

    private Raft<Long, Long, ?> member(int host) {
        Raft<Long, Long, ?> member = cluster.member(host);
        assertThat(member).as("the member on host %d", host).isNotNull();
        return member;
    }

    private List<Member.Role> roles(int host) {
        return member(host).members().stream().map(Member::role).toList();
    }

    @Test
    void aJoinerThatGivesUpCostsNoMajorityAndVotesWhenItComesBack() {
        begin(1);
        int joiner = cluster.addHost();
        cluster.startJoining(joiner, List.of(0));
        until(() -> member(0).members().size() == 2);
        cluster.crash(joiner);

        assertThat(add(0, 1)).isEqualTo(1);
        assertThat(roles(0)).containsExactly(Member.Role.LEADER, Member.Role.LEARNER);

        cluster.startJoining(joiner, List.of(0));
        until(() -> roles(0).equals(List.of(Member.Role.LEADER, Member.Role.VOTER)));
        until(() -> cluster.member(joiner) != null);
        assertThat(add(joiner, 1)).isEqualTo(2);
    }

    @Test
    void aJoinerTakesThePlaceOfASilentVoterButNotOfOneThatIsNeeded() {
        begin(3);
        cluster.crash(2);
        assertThat(add(0, 0)).isZero();
        int joiner = cluster.addHost();
        replaces = cluster.leader() == 0 ? 2 : 1;
        cluster.startJoining(joiner, List.of(0, 1));
        until(() -> cluster.startFailure(joiner) != null);
        assertThat(cluster.startFailure(joiner))
                .hasMessageContaining("member 3 at " + cluster.address(2) + " (silent for ")
                .hasMessageContaining("would be needed for a majority");
        assertThat(add(0, 1)).isEqualTo(1);

        replaces = 3;
        cluster.startJoining(joiner, List.of(0, 1));
        until(() -> cluster.member(joiner) != null);
        assertThat(member(joiner).members())
                .extracting(Member::address)
                .containsExactly(cluster.address(0), cluster.address(1), cluster.address(joiner));
        assertThat(roles(joiner)).doesNotContain(Member.Role.LEARNER);
        // The new member is a full voter, so the cluster survives the crash of any of the three.
        cluster.crash(0);
        assertThat(add(joiner, 1)).isEqualTo(2);
    }

    @Test
    void aMemberWithoutWhichThereIsNoMajorityCannotLeave() {
        begin(3);
        cluster.crash(2);
        int leaving = cluster.leader() == 0 ? 1 : 0;
        CompletableFuture<Void> refused = member(leaving).leave();
        assertThat(cluster.runUntilDone(refused, LONG)).isTrue();
        assertThatThrownBy(refused::join).hasMessageContaining("member 3 at " + cluster.address(2));
        assertThat(add(leaving, 1)).isEqualTo(1);

        cluster.startFirst(2, 3);
        until(() -> cluster.member(2) != null);
        CompletableFuture<Void> left = member(leaving).leave();
        assertThat(cluster.runUntilDone(left, LONG)).isTrue();
        assertThat(left).isCompleted();
        assertThat(add(2, 1)).isEqualTo(2);
    }

    /**
     * The remaining member may not know yet that the removal is committed, and no other member can vote for it any
     * more.
     */
    @Test
    void theRemainingOneOfTwoMembersLeadsAloneWheneverItCrashes() {
        for (seed = 1; seed <= 20; seed++) {
            begin(2);
            int staying = cluster.leader();
            int leaving = 1 - staying;
            cluster.internals().onMember(leaving, "Raft.leave/0", Raft::leave);
            until(() -> cluster.stopReason(leaving) != null);
            cluster.crash(staying);
            cluster.startFirst(staying, 2);
            until(() -> cluster.leader() == staying);
            cluster.close();
        }
    }

    private void done(CompletableFuture<?> change) {
        assertThat(cluster.runUntilDone(change, LONG)).isTrue();
        assertThat(change).isCompleted();
    }

    enum Defect {
        DOWN,
        DISK_HANGS,
        APPLY_HANGS
    }

    /** Gives a member a defect while the cluster is idle, so the member has stored all committed entries. */
    private void breakIdle(int host, Defect defect) {
        cluster.run(Duration.ofSeconds(1));
        switch (defect) {
            case DOWN -> cluster.crash(host);
            case DISK_HANGS ->
                cluster.internals()
                        .processes()
                        .host(host)
                        .hangDisk(Duration.ofDays(1).toNanos());
            case APPLY_HANGS ->
                cluster.internals()
                        .processes()
                        .host(host)
                        .setSlowMachine(Duration.ofDays(1_000).toNanos());
        }
        if (defect != Defect.DOWN) {
            // Wait, because a hang takes effect only after the turn that the idle agent has already scheduled.
            cluster.run(Duration.ofSeconds(5));
        }
    }

    private int join(boolean asLearner) {
        learner = asLearner;
        int host = cluster.addHost();
        cluster.startJoining(host, List.of(cluster.leader()));
        until(() -> cluster.member(host) != null);
        learner = false;
        return host;
    }

    private ConfState configuration(int host) {
        return cluster.internals().node(host).view().configuration();
    }

    private RaftException failure(CompletableFuture<?> change) {
        until(change::isDone);
        assertThat(change).isCompletedExceptionally();
        return change.handle((result, thrown) -> RaftException.of(thrown)).join();
    }

    private void refusedBecauseOf(int host, CompletableFuture<?> change) {
        RaftException refusal = failure(change);
        assertThat(refusal).hasMessageContaining("member " + (host + 1) + " at " + cluster.address(host));
        assertThat(refusal.kind()).isEqualTo(RaftException.Kind.REFUSED);
        assertThat(refusal.certainty()).isEqualTo(RaftException.Certainty.RETRY);
    }

    @ParameterizedTest
    @CsvSource({"1, DOWN", "1, DISK_HANGS", "1, APPLY_HANGS", "3, DOWN"})
    void aLearnerThatDoesNotKeepUpIsNotPromoted(int voters, Defect defect) {
        begin(voters);
        int broken = join(true);
        breakIdle(broken, defect);
        refusedBecauseOf(broken, member(0).change(MemberChanges.none().promote(broken + 1)));
        assertThat(add(0, 1)).isEqualTo(1);
        done(member(0).remove(broken + 1));
    }

    @ParameterizedTest
    @EnumSource
    void onlyTheBrokenOneOfThreeVotersMayLoseItsVote(Defect defect) {
        begin(3);
        int leader = cluster.leader();
        int healthy = (leader + 1) % 3;
        int broken = (leader + 2) % 3;
        breakIdle(broken, defect);
        refusedBecauseOf(broken, member(leader).remove(healthy + 1));
        refusedBecauseOf(broken, member(healthy).change(MemberChanges.none().demote(healthy + 1)));
        refusedBecauseOf(broken, member(leader).leave());
        assertThat(cluster.leader()).isEqualTo(leader);
        done(member(healthy).remove(broken + 1));
        assertThat(add(healthy, 1)).isEqualTo(1);
    }

    @Test
    void aDeadVoterIsRemovedHoweverSlowlyTheOthersApply() {
        begin(3);
        int leader = cluster.leader();
        breakIdle((leader + 1) % 3, Defect.APPLY_HANGS);
        breakIdle((leader + 2) % 3, Defect.DOWN);
        done(member(leader).remove((leader + 2) % 3 + 1));
    }

    @Test
    void aChangeThatThePresentVotersCannotCommitIsNotProposed() {
        begin(2);
        int leader = cluster.leader();
        breakIdle(1 - leader, Defect.DISK_HANGS);
        assertThat(failure(member(leader).remove(2 - leader)).certainty()).isEqualTo(RaftException.Certainty.RETRY);
    }

    @Test
    void aDistantLearnerIsPromotedUnderLoadBesideADeadVoter() {
        begin(3);
        int distant = join(true);
        int leader = cluster.leader();
        cluster.crash((leader + 1) % 3);
        cluster.internals()
                .processes()
                .network()
                .slowDown(cluster.address(leader), cluster.address(distant), 50_000_000);
        AtomicLong asked = new AtomicLong();
        load(asked, new AtomicLong(), 2_000);
        until(() -> asked.get() > 50);
        done(member(leader).change(MemberChanges.none().promote(distant + 1)));
        assertThat(asked.get()).as("the load has not ended").isLessThan(2_000);
    }

    /**
     * Crashes the leader at each step of a removal in turn, while the leaving member has a longer log than those that
     * stay.
     */
    @ParameterizedTest
    @CsvSource({"4, false, 3", "3, true, 4"})
    void theRemainingMajoritySurvivesTheLeaderDuringARemoval(int voters, boolean exchange, int entries) {
        for (int step = 1; step <= entries; step++) {
            begin(voters);
            MemberChanges changes = exchange ? MemberChanges.none().promote(join(true) + 1) : MemberChanges.none();
            cluster.run(Duration.ofSeconds(1));
            int leader = cluster.leader();
            int going = (leader + 1) % voters;
            long index = cluster.internals().node(leader).view().commit() + step;
            cluster.internals().onMember(leader, "Raft.change/1", raft -> raft.change(changes.remove(going + 1)));
            until(() -> cluster.internals().node(leader).view().commit() >= index);
            IntStream.range(0, 4)
                    .filter(host -> host != leader && host != going)
                    .forEach(host -> cluster.cut(leader, host));
            cluster.internals()
                    .onMember(leader, "Raft.propose/1", raft -> member(leader).propose(0L));
            cluster.run(Duration.ofMillis(300));
            cluster.crash(leader);
            until(() -> cluster.leader() >= 0);
            assertThat(add(cluster.leader(), 1)).isEqualTo(1);
            cluster.close();
        }
    }

    @Test
    void aRemovalThatEndsAfterTheDemotionIsUnknownAndCanBeRepeated() {
        begin(4);
        cluster.run(Duration.ofSeconds(1));
        int leader = cluster.leader();
        long going = (leader + 1) % 4 + 1;
        CompletableFuture<Void> change = member(leader)
                .change(MemberChanges.none()
                        .remove(going)
                        .expecting(member(leader).members()));
        until(() -> configuration(leader).learners().contains(going));
        cluster.isolate(leader);
        RaftException failure = failure(change);
        assertThat(failure.certainty()).isEqualTo(RaftException.Certainty.UNKNOWN);
        assertThat(failure).hasMessageContaining("partly applied");
        cluster.mend();
        done(member(leader).remove(going));
    }

    @Test
    void aChangeThatWaitsEndsWithItsMember() {
        begin(1);
        breakIdle(join(true), Defect.DOWN);
        CompletableFuture<Void> change = member(0).change(MemberChanges.none().promote(2));
        cluster.run(Duration.ofMillis(500));
        cluster.close(0);
        assertThat(failure(change).kind()).isEqualTo(RaftException.Kind.STOPPED);
    }

    @Test
    void raftifysCallGivesNoVoteToAnAbsentNodeThatTheMajorityWouldNeed() {
        begin(1);
        ChangeConfigArgs args = new ChangeConfigArgs(
                List.of(cluster.address(cluster.addHost())), List.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, 0)));
        CompletableFuture<ChangeConfigResponse> answer = new CompletableFuture<>();
        cluster.internals()
                .processes()
                .network()
                .service(cluster.address(0))
                .changeConfig(args, new RaftServiceHandler.Reply<>() {
                    @Override
                    public void done(ChangeConfigResponse response) {
                        answer.complete(response);
                    }

                    @Override
                    public void failed(String text) {
                        answer.completeExceptionally(new AssertionError(text));
                    }
                });
        done(answer);
        assertThat(answer.join().resultType()).isEqualTo(ChangeConfigResultType.UNKNOWN_ERROR);
        assertThat(answer.join().error()).contains("learners: 2", "has not stored");
        assertThat(add(0, 1)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJoinerBesideASilentVoterIsALearnerUntilThatOneIsBackOrRemoved(boolean comesBack) {
        begin(3);
        int leader = cluster.leader();
        int silent = (leader + 1) % 3;
        breakIdle(silent, Defect.DOWN);
        int joiner = join(false);
        assertThat(add(joiner, 1)).isEqualTo(1);
        cluster.run(Duration.ofSeconds(1));
        long commit = cluster.internals().node(leader).view().commit();
        cluster.run(Duration.ofSeconds(15));
        assertThat(cluster.internals().node(leader).view().commit())
                .as("waiting adds no entries")
                .isEqualTo(commit);
        assertThat(configuration(leader).learners()).containsExactly(4L);
        assertThat(member(joiner).status().warnings())
                .anySatisfy(warning -> assertThat(warning).contains("does not vote yet", cluster.address(silent)));

        if (comesBack) {
            cluster.startFirst(silent, 3);
        } else {
            done(member(joiner).remove(silent + 1));
        }
        until(() -> roles(joiner).get(roles(joiner).size() - 1) == Member.Role.VOTER);
        assertThat(member(joiner).status().warnings()).isEmpty();
    }

    @Test
    void joinersThatVanishDoNotPileUp() {
        begin(1);
        for (int times = 1; times <= 3; times++) {
            int joiner = cluster.addHost();
            cluster.startJoining(joiner, List.of(0));
            until(() ->
                    member(0).members().stream().anyMatch(one -> one.address().equals(cluster.address(joiner))));
            cluster.crash(joiner);
            cluster.run(LONG);
        }
        assertThat(roles(0)).containsExactly(Member.Role.LEADER, Member.Role.LEARNER);
    }

    @Test
    void aDemotedMemberIsNotMistakenForAnAbandonedJoiner() {
        begin(2);
        int third = cluster.addHost();
        cluster.startJoining(third, List.of(0));
        until(() -> roles(0).size() == 3 && !roles(0).contains(Member.Role.LEARNER));
        done(member(0).change(MemberChanges.none().demote(3)));
        cluster.crash(third);
        cluster.run(LONG);
        int fourth = cluster.addHost();
        cluster.startJoining(fourth, List.of(0));
        until(() -> cluster.member(fourth) != null);
        assertThat(member(0).members()).extracting(Member::id).containsExactly(1L, 2L, 3L, 4L);
    }

    @Test
    void aLeaderThatLeavesHandsOverToOneThatStays() {
        begin(5);
        int leading = cluster.leader();
        int other = leading == 0 ? 1 : 0;
        int staying = leading == 4 ? 3 : 4;
        CompletableFuture<Void> change =
                member(staying).change(MemberChanges.none().remove(leading + 1).remove(other + 1));
        until(() -> {
            assertThat(cluster.leader()).isNotEqualTo(other);
            return change.isDone();
        });
        assertThat(change).isCompleted();
        assertThat(add(staying, 1)).isEqualTo(1);
    }

    @Test
    void aLearnerThatWasAskedForStaysOneUntilItIsPromoted() {
        begin(3);
        learner = true;
        int fourth = cluster.addHost();
        cluster.startJoining(fourth, List.of(0));
        until(() -> cluster.member(fourth) != null);
        cluster.run(LONG);
        assertThat(roles(0)).endsWith(Member.Role.LEARNER);
        cluster.crash(fourth);
        cluster.run(LONG);
        int fifth = cluster.addHost();
        cluster.startJoining(fifth, List.of(0));
        until(() -> cluster.member(fifth) != null);
        assertThat(member(0).members()).hasSize(5);

        cluster.startJoining(fourth, List.of(0));
        until(() -> cluster.member(fourth) != null);
        List<Member> before = member(0).members();
        long leading = member(cluster.leader()).id();
        done(member(fourth)
                .change(MemberChanges.none()
                        .promote(4)
                        .promote(5)
                        .demote(leading)
                        .expecting(before)));
        until(() -> member(0).members().stream()
                .filter(one -> one.role() == Member.Role.LEARNER)
                .map(Member::id)
                .toList()
                .equals(List.of(leading)));
        CompletableFuture<Void> late =
                member(0).change(MemberChanges.none().remove(5).expecting(before));
        assertThat(cluster.runUntilDone(late, LONG)).isTrue();
        assertThatThrownBy(late::join).hasMessageContaining("not those that the change expects");
        assertThat(add(0, 1)).isEqualTo(1);
    }

    @Test
    void aLearnerThatDiesWhileTheCheckWaitsForOthersIsNotPromoted() {
        begin(3);
        learner = true;
        int host = cluster.addHost();
        cluster.startJoining(host, List.of(0));
        until(() -> cluster.member(host) != null);
        long id = cluster.internals().id(host);
        int leader = cluster.leader();
        Duration hang = Duration.ofNanos(3 * SimulationTimeouts.ELECTION_NANOS);
        cluster.internals().processes().host((leader + 1) % 3).hangMachine(hang.toNanos());
        cluster.internals().processes().host((leader + 2) % 3).hangMachine(hang.toNanos());
        var promotion = member(leader).change(MemberChanges.none().promote(id));
        cluster.run(hang.dividedBy(3));
        cluster.crash(host);
        until(promotion::isDone);
        assertThat(promotion).isCompletedExceptionally();
        assertThat(cluster.internals().node(leader).view().configuration().learners())
                .containsExactly(id);
    }

    @Test
    void aClusterWhoseMembersHaveAllMovedFindsItself() {
        begin(3);
        assertThat(add(0, 1)).isEqualTo(1);
        for (int host = 0; host < 3; host++) {
            cluster.crash(host);
            cluster.move(host);
        }
        // The second and third member know only the old addresses. The first member is given their new ones.
        cluster.startJoining(0, List.of(1, 2));
        cluster.startFounder(1, List.of());
        cluster.startFounder(2, List.of());
        until(() -> cluster.leader() >= 0 && cluster.member(2) != null);
        assertThat(add(2, 1)).isEqualTo(2);
        until(() -> member(0).members().stream()
                .map(Member::address)
                .toList()
                .equals(List.of(cluster.address(0), cluster.address(1), cluster.address(2))));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aMovedMemberThatStartsAfterTheElectionIsFound(int leader) {
        begin(3);
        assertThat(add(0, 1)).isEqualTo(1);
        for (int host = 0; host < 3; host++) {
            cluster.crash(host);
            cluster.move(host);
        }
        cluster.startJoining(0, List.of(1, 2));
        cluster.startFounder(1, List.of());
        until(() -> cluster.leader() >= 0 && cluster.member(1) != null);
        done(member(0).transferLeadership(member(leader).id()));
        cluster.run(Duration.ofSeconds(5));
        cluster.startFounder(2, List.of());
        until(() -> cluster.member(2) != null && member(2).leader().isPresent());
        assertThat(add(2, 1)).isEqualTo(2);
    }

    @Test
    void aMemberRemovedWhileDownLearnsOfItFromNewerMembers() {
        begin(3);
        cluster.crash(2);
        done(member(0).remove(3));
        for (int leaving : List.of(0, 1)) {
            int next = cluster.addHost();
            cluster.startJoining(next, List.of(leaving));
            until(() -> cluster.member(next) != null);
            done(member(leaving).leave());
        }
        cluster.startJoining(2, List.of(3, 4));
        until(() -> cluster.stopReason(2) != null);
        assertThat(cluster.stopReason(2).kind()).isEqualTo(StopReason.Kind.REMOVED);
    }

    /**
     * After the power cut, the first two members must know of the third voter. Otherwise they would wait for the one
     * that is gone.
     */
    @Test
    void aNewVoterStandsInForAnotherWhenThePowerFailsRightAfter() {
        for (seed = 1; seed <= 20; seed++) {
            begin(2);
            int lost = cluster.leader();
            int joiner = cluster.addHost();
            cluster.startJoining(joiner, List.of(0, 1));
            until(() -> cluster.member(joiner) != null
                    && IntStream.range(0, 3)
                            .allMatch(host -> cluster.internals()
                                            .node(host)
                                            .view()
                                            .configuration()
                                            .voters()
                                            .size()
                                    == 3));
            IntStream.range(0, 3).forEach(cluster::crash);

            cluster.startFirst(1 - lost, 2);
            cluster.startJoining(joiner, List.of(0, 1));
            until(() -> cluster.leader() >= 0);
            cluster.close();
        }
    }

    @Test
    void aFounderWhoseDiskWasLostJoinsTheOthers() {
        cluster = new SimulatedCluster<>(1, Sum::new, Codec.int64(), Codec.int64(), builder -> builder);
        List<Integer> all = List.of(cluster.addHost(), cluster.addHost(), cluster.addHost());
        cluster.startFounder(0, all);
        for (int host : List.of(1, 2)) {
            until(() -> cluster.leader() >= 0);
            cluster.startJoining(host, all);
            until(() -> cluster.member(host) != null);
        }
        assertThat(add(0, 1)).isEqualTo(1);
        cluster.crash(0);
        cluster.internals().processes().host(0).replaceDisk();
        cluster.startFounder(0, all);
        until(() -> cluster.member(0) != null);
        assertThat(add(0, 1)).isEqualTo(2);
        assertThat(member(0).members()).extracting(Member::id).containsExactly(2L, 3L, 4L);
    }

    @Test
    void allMembersAreReplacedUnderLoadAndNothingAcknowledgedIsLost() {
        begin(3);
        AtomicLong asked = new AtomicLong();
        AtomicLong acknowledged = new AtomicLong();
        for (int lost = 0; lost < 3; lost++) {
            load(asked, acknowledged, 2_000);
            cluster.run(Duration.ofSeconds(1));
            replaces = lost + 1;
            cluster.crash(lost);
            int next = cluster.addHost();
            cluster.startJoining(next, List.of(1, 2, 3, 4).subList(lost, lost + 2));
            until(() -> cluster.member(next) != null);
        }
        until(() -> asked.get() == 6_000);
        assertThat(member(5).members())
                .extracting(Member::id)
                .doesNotContain(1L, 2L, 3L)
                .hasSize(3);
        assertThat(add(5, 0)).isBetween(acknowledged.get(), asked.get());
        assertThat(acknowledged.get()).isGreaterThan(3_000);
    }

    /** Proposes an increment every 2 ms, through any member that is running. */
    private void load(AtomicLong asked, AtomicLong acknowledged, int times) {
        if (times == 0) {
            return;
        }
        asked.incrementAndGet();
        int host = (int) (asked.get() % cluster.hosts());
        cluster.internals()
                .onMember(
                        host,
                        "Raft.propose/1",
                        member -> member(host).propose(1L).thenRun(acknowledged::incrementAndGet));
        cluster.after(Duration.ofMillis(2), () -> load(asked, acknowledged, times - 1));
    }
}
