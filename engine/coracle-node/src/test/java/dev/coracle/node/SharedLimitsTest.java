package dev.coracle.node;

import static dev.coracle.node.Hosts.HEAP_BYTES;
import static dev.coracle.node.Hosts.LARGEST_BYTES;
import static dev.coracle.node.Hosts.SECOND_NANOS;
import static dev.coracle.node.Hosts.TICK_NANOS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.coracle.node.internal.base.SharedMemoryBudgets;
import dev.coracle.node.transport.ByteBudget;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SharedLimitsTest {
    private static final int GROUPS = 40;
    private static final byte[] LARGEST = new byte[LARGEST_BYTES];

    /** Too short for a tick to make up for a lost wake-up. */
    private static final long MOMENT_NANOS = TICK_NANOS / 8;

    private final Hosts hosts = new Hosts(GROUPS);

    private List<ByteBudget> budgets(int host) {
        SharedMemoryBudgets all = hosts.limits.get(host - 1).budgets;
        return List.of(
                all.requests(),
                all.incoming(),
                all.proposed(),
                all.uncommitted(),
                all.cache(),
                all.applying(),
                all.catchUp());
    }

    private void assertEmpty(int host) {
        assertThat(budgets(host).stream().map(ByteBudget::used).toList()).containsOnly(0L);
    }

    private void assertBounded() {
        for (int host = 1; host <= 3; host++) {
            for (ByteBudget budget : budgets(host)) {
                assertThat(budget.used()).isLessThanOrEqualTo(HEAP_BYTES / 16 + 2 * LARGEST_BYTES + GROUPS * (8 << 10));
            }
        }
    }

    /** Offers commands to the first groups for some ticks, beginning with another group each time. */
    private void flood(int groups, int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            for (int i = 0; i < 5 * groups; i++) {
                hosts.propose((tick * 7 + i / 5) % groups, LARGEST);
            }
            assertBounded();
            hosts.run(TICK_NANOS);
            assertBounded();
        }
    }

    private void assertSettled() {
        hosts.run(5 * SECOND_NANOS);
        for (int host = 1; host <= 3; host++) {
            for (int group = 0; group < GROUPS; group++) {
                assertThat(hosts.node(host, group).view().applied())
                        .isEqualTo(hosts.node(1, group).view().commit());
            }
            assertEmpty(host);
        }
    }

    @Test
    void aFloodStaysWithinTheBudgetsAndIdleGroupsKeepNothing() {
        flood(GROUPS, 12);

        assertSettled();
        for (int group = 0; group < GROUPS; group++) {
            assertThat(hosts.node(1, group).view().commit()).isGreaterThan(1);
            assertThat(hosts.node(1, group).view().term()).isEqualTo(1);
        }
    }

    @Test
    void eightFloodedGroupsWhoseMachinesHangLeaveRoomForTheLargestEntry() {
        hosts.hangs = worker -> worker.group < 8 && worker.agent.name().equals("apply");
        for (int hanging = 1; hanging <= 8; hanging++) {
            flood(hanging, 2);
        }

        for (int group = 8; group < GROUPS; group++) {
            Hosts.Outcome<?> outcome = hosts.propose(group, LARGEST);
            hosts.run(MOMENT_NANOS);
            assertThat(outcome.done)
                    .as("group " + group + ": " + outcome.failure)
                    .isTrue();
        }
        hosts.hangs = worker -> false;
        assertSettled();
    }

    @Test
    void machinesThatBlockWithMoreThanTheBudgetLeaveRoomForTheLargestEntry() {
        hosts.blocks = group -> group < GROUPS - 1;
        for (int group = 0; group < GROUPS - 1; group++) {
            hosts.propose(group, LARGEST);
            hosts.run(TICK_NANOS);
        }
        hosts.run(3 * TICK_NANOS);
        assertThat(hosts.limits.get(0).budgets.applying().used()).isGreaterThan(2 * HEAP_BYTES / 16);

        Hosts.Outcome<?> outcome = hosts.propose(GROUPS - 1, LARGEST);
        hosts.run(MOMENT_NANOS);

        assertThat(outcome.done).as(String.valueOf(outcome.failure)).isTrue();
        hosts.unblock();
        assertSettled();
    }

    @Test
    void leadersWithoutAMajorityOfDisksStopAppendingUntilTheirEntriesAreCommitted() {
        hosts.hangs = worker -> worker.host > 1 && worker.agent.name().equals("storage");
        flood(4, 25);

        Hosts.Outcome<?> refused = hosts.propose(0, LARGEST);
        hosts.run(MOMENT_NANOS);

        assertThat(refused.failure.kind()).isEqualTo(Failure.Kind.OVERLOADED);
        assertThat(refused.failure.text()).contains("wait for a majority");
        hosts.hangs = worker -> false;
        assertSettled();
    }

    @Test
    void entriesThatAnotherLeaderReplacesReturnTheirRoom() {
        hosts.cutOff.add(1L);
        flood(2, 2);
        hosts.run(5 * SECOND_NANOS);
        assertThat(hosts.limits.get(0).budgets.uncommitted().used()).isGreaterThan(2L * LARGEST_BYTES);

        hosts.cutOff.clear();

        assertSettled();
    }

    @Test
    void aRestartKeepsTheChargesForUncommittedEntries() {
        hosts.cutOff.add(1L);
        flood(2, 2);
        long before = hosts.limits.get(0).budgets.uncommitted().used();

        hosts.restart(1);
        hosts.run(TICK_NANOS);

        assertThat(before).isGreaterThan(2L * LARGEST_BYTES);
        assertThat(hosts.limits.get(0).budgets.uncommitted().used()).isCloseTo(before, withinPercentage(1));
        hosts.cutOff.clear();
        assertSettled();
    }

    @Test
    void aNewLeaderIsChargedForTheUncommittedEntriesThatItInherits() {
        hosts.cutOff.add(3L);
        hosts.hangs = worker -> worker.host == 1 && worker.agent.name().equals("storage");
        flood(1, 2);
        hosts.cutOff.clear();
        hosts.cutOff.add(1L);
        ByteBudget budget = hosts.limits.get(1).budgets.uncommitted();
        assertThat(budget.used()).isZero();

        // The third host votes, and then stores nothing more.
        hosts.hangs = worker -> worker.host == 3 && hosts.node(2, 0).view().leader() == 2;
        for (int tick = 0; tick < 50 && hosts.node(2, 0).view().leader() != 2; tick++) {
            hosts.run(TICK_NANOS);
        }

        assertThat(budget.used()).isGreaterThan(LARGEST_BYTES);
        hosts.hangs = worker -> false;
        hosts.cutOff.clear();
        assertSettled();
    }

    @Test
    void groupsThatLoseTheirMajorityWithMoreThanTheBudgetLeaveRoomForTheLargestEntry() {
        for (int group = 0; group < GROUPS - 1; group++) {
            hosts.node(2, group).close();
            hosts.node(3, group).close();
            hosts.propose(group, LARGEST);
            hosts.run(3 * TICK_NANOS / 2);
        }
        hosts.run(3 * SECOND_NANOS);
        assertThat(hosts.limits.get(0).budgets.uncommitted().used()).isGreaterThan(2L * HEAP_BYTES / 16);

        Hosts.Outcome<?> outcome = hosts.propose(GROUPS - 1, LARGEST);
        hosts.run(MOMENT_NANOS);

        assertThat(outcome.done).as(String.valueOf(outcome.failure)).isTrue();
    }

    @Test
    void proposalsThatWaitForRoomAreWoken() {
        List<Hosts.Outcome<?>> outcomes = IntStream.range(0, 15)
                .<Hosts.Outcome<?>>mapToObj(group -> hosts.propose(group, LARGEST))
                .toList();

        hosts.run(MOMENT_NANOS);

        outcomes.forEach(outcome ->
                assertThat(outcome.done).as(String.valueOf(outcome.failure)).isTrue());
    }

    @Test
    void aSlowDiskDoesNotLetEntriesPileUp() {
        hosts.hangs = worker -> worker.host != 2 && worker.agent.name().equals("storage");
        flood(GROUPS, 15);
        assertThat(hosts.limits.get(0).budgets.proposed().used()).isGreaterThanOrEqualTo(HEAP_BYTES / 32);

        hosts.hangs = worker -> false;
        assertSettled();
    }

    @Test
    void aHostThatWasCutOffCatchesUpFromDisk() {
        hosts.cutOff.add(3L);
        flood(GROUPS, 12);
        hosts.run(3 * SECOND_NANOS);
        assertEmpty(1);

        hosts.cutOff.clear();
        assertSettled();
    }

    @Test
    void stoppedNodesReturnAllTheyHold() {
        hosts.hangs = worker -> worker.agent.name().equals("apply");
        flood(GROUPS, 3);
        assertThat(hosts.limits.get(1).budgets.applying().used()).isGreaterThan(0);

        for (int group = 0; group < GROUPS; group++) {
            hosts.node(2, group).close();
        }
        hosts.run(TICK_NANOS);

        assertEmpty(2);
    }

    @Test
    void aRequestExpiresBetweenTwoTicks() {
        hosts.cutOff.add(1L);
        Hosts.Outcome<Long> read = new Hosts.Outcome<>();
        hosts.node(1, 0).read(hosts.nowNanos + TICK_NANOS / 2, read);

        hosts.run(TICK_NANOS / 2);
        assertThat(read.failure).isNull();
        hosts.run(TICK_NANOS / 4);
        assertThat(read.failure).isNotNull();
    }

    @Test
    void theLeadershipsOfADeadHostSpreadOverTheOthers() {
        hosts.cutOff.add(1L);
        for (int group = 0; group < GROUPS; group++) {
            hosts.node(2, group).inbound().connectionRefused(0, 1);
            hosts.node(3, group).inbound().connectionRefused(0, 1);
        }

        hosts.run(TICK_NANOS);

        for (int group = 0; group < GROUPS; group++) {
            assertThat(hosts.node(2, group).view().leader()).isEqualTo(2 + group % 2);
        }
    }
}
