package dev.coracle.internal.hosts.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.catalogue.Assignment;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.GroupTraits;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Membership;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class MemberPlanTest {
    private static final List<Long> NONE = List.of();

    private Membership members = Membership.NONE;

    private void configure(List<Long> voters, List<Long> learners) {
        ConfState configuration = new ConfState(voters, learners, NONE, NONE, false);
        MemberTable table = members.table().withConfiguration(configuration, Ids.byId());
        members = new Membership(members.index() + 1, table, configuration);
    }

    /** The plan of member 1, for a row with replicas on the first hosts. Their keys are 101, 102 and so on. */
    private MemberPlan plan(int hosts, Long... leaving) {
        return plan(null, hosts, leaving);
    }

    private MemberPlan plan(Assignment assignment, int hosts, Long... leaving) {
        List<ReplicaRow> replicas = LongStream.rangeClosed(1, hosts)
                .mapToObj(id -> new ReplicaRow(id, 100 + id, List.of(leaving).contains(id)))
                .toList();
        return MemberPlan.of(
                new GroupRow(
                        1,
                        "orders",
                        new GroupTraits("counter", "", false),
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
        assertThat(plan(4, 3L)).isEqualTo(new MemberPlan(List.of(4L), NONE, NONE, false));
        configure(List.of(1L, 2L, 3L), List.of(4L));
        assertThat(plan(4, 3L).changesMembers()).isFalse();
        configure(List.of(1L, 2L, 3L, 4L), NONE);
        assertThat(plan(4, 3L)).isEqualTo(new MemberPlan(NONE, List.of(3L), NONE, false));
        configure(List.of(1L, 2L, 4L), NONE);
        assertThat(plan(4, 3L)).isEqualTo(new MemberPlan(NONE, NONE, List.of(103L), false));
    }

    @Test
    void aReplicaThatLeavesBeforeItWasAddedIsReportedOnlyAfterARemoval() {
        configure(List.of(1L, 2L), NONE);
        assertThat(plan(3, 3L)).isEqualTo(new MemberPlan(List.of(3L), NONE, NONE, false));
        configure(List.of(1L, 2L), List.of(3L));
        assertThat(plan(3, 3L)).isEqualTo(new MemberPlan(NONE, List.of(3L), NONE, false));
    }

    @Test
    void anOldRowUndoesNeitherARemovalNorAnAddition() {
        configure(List.of(1L, 2L, 3L), NONE);
        configure(List.of(1L, 2L, 4L), NONE);
        assertThat(plan(3)).isEqualTo(new MemberPlan(NONE, NONE, List.of(103L), false));
    }

    @Test
    void theLeaderLeavesLast() {
        configure(List.of(1L, 2L, 3L), NONE);
        assertThat(plan(3, 1L, 2L).removals()).containsExactly(2L, 1L);
    }

    @Test
    void anUndoneMoveWhoseSourceHasLeftKeepsItsTarget() {
        configure(List.of(1L, 2L, 3L), NONE);
        assertThat(plan(new Assignment(3, 3, 1, 0), 3, 3L).changesMembers()).isFalse();
        assertThat(plan(new Assignment(3, 2, 1, 0), 3, 3L).removals()).containsExactly(3L);
    }

    @Test
    void aMoveEndsWhenItsSourceHasLeft() {
        Assignment move = new Assignment(3, 3, 1, 4);
        configure(List.of(1L, 2L, 3L, 4L), NONE);
        assertThat(plan(move, 4, 3L)).isEqualTo(new MemberPlan(NONE, List.of(3L), NONE, false));
        configure(List.of(1L, 2L, 4L), NONE);
        assertThat(plan(move, 4, 3L)).isEqualTo(new MemberPlan(NONE, NONE, List.of(103L), true));
    }
}
