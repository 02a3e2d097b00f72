package dev.coracle.internal.hosts.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class MembershipChangePlanTest {
    private static final List<Long> NONE = List.of();

    private Membership members = Membership.NONE;

    private void configure(List<Long> voters, List<Long> learners) {
        ConfState configuration = new ConfState(voters, learners, NONE, NONE, false);
        MemberTable table = members.table().withConfiguration(configuration, MemberIds.byId());
        members = new Membership(members.index() + 1, table, configuration);
    }

    /** The plan of member 1, for a row with replicas on the first hosts. Their keys are 101, 102 and so on. */
    private MembershipChangePlan plan(int hosts, Long... leaving) {
        return plan(null, hosts, leaving);
    }

    private MembershipChangePlan plan(ReplicaAssignment assignment, int hosts, Long... leaving) {
        List<ReplicaMetadata> replicas = LongStream.rangeClosed(1, hosts)
                .mapToObj(
                        id -> new ReplicaMetadata(id, 100 + id, List.of(leaving).contains(id)))
                .toList();
        return MembershipChangePlan.of(
                new GroupMetadata(
                        1,
                        "orders",
                        new ImmutableGroupProperties("counter", "", false),
                        9,
                        NONE,
                        0,
                        replicas,
                        assignment,
                        false,
                        null),
                members,
                1);
    }

    @Test
    void aVoterLeavesOnlyWhenItsSuccessorVotes() {
        configure(List.of(1L, 2L, 3L), NONE);
        assertThat(plan(4, 3L)).isEqualTo(new MembershipChangePlan(List.of(4L), NONE, NONE, false));
        configure(List.of(1L, 2L, 3L), List.of(4L));
        assertThat(plan(4, 3L).changesMembers()).isFalse();
        configure(List.of(1L, 2L, 3L, 4L), NONE);
        assertThat(plan(4, 3L)).isEqualTo(new MembershipChangePlan(NONE, List.of(3L), NONE, false));
        configure(List.of(1L, 2L, 4L), NONE);
        assertThat(plan(4, 3L)).isEqualTo(new MembershipChangePlan(NONE, NONE, List.of(103L), false));
    }

    @Test
    void aReplicaThatLeavesBeforeItWasAddedIsReportedOnlyAfterARemoval() {
        configure(List.of(1L, 2L), NONE);
        assertThat(plan(3, 3L)).isEqualTo(new MembershipChangePlan(List.of(3L), NONE, NONE, false));
        configure(List.of(1L, 2L), List.of(3L));
        assertThat(plan(3, 3L)).isEqualTo(new MembershipChangePlan(NONE, List.of(3L), NONE, false));
    }

    @Test
    void anOldRowUndoesNeitherARemovalNorAnAddition() {
        configure(List.of(1L, 2L, 3L), NONE);
        configure(List.of(1L, 2L, 4L), NONE);
        assertThat(plan(3)).isEqualTo(new MembershipChangePlan(NONE, NONE, List.of(103L), false));
    }

    @Test
    void theLeaderLeavesLast() {
        configure(List.of(1L, 2L, 3L), NONE);
        assertThat(plan(3, 1L, 2L).removals()).containsExactly(2L, 1L);
    }

    @Test
    void anUndoneMoveWhoseSourceHasLeftKeepsItsTarget() {
        configure(List.of(1L, 2L, 3L), NONE);
        assertThat(plan(new ReplicaAssignment(3, 3, 1, 0), 3, 3L).changesMembers())
                .isFalse();
        assertThat(plan(new ReplicaAssignment(3, 2, 1, 0), 3, 3L).removals()).containsExactly(3L);
    }

    @Test
    void aMoveEndsWhenItsSourceHasLeft() {
        ReplicaAssignment move = new ReplicaAssignment(3, 3, 1, 4);
        configure(List.of(1L, 2L, 3L, 4L), NONE);
        assertThat(plan(move, 4, 3L)).isEqualTo(new MembershipChangePlan(NONE, List.of(3L), NONE, false));
        configure(List.of(1L, 2L, 4L), NONE);
        assertThat(plan(move, 4, 3L)).isEqualTo(new MembershipChangePlan(NONE, NONE, List.of(103L), true));
    }
}
