package dev.coracle.internal.hosts.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupStatus;
import dev.coracle.internal.management.status.ReplicaReport;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HostStartupReadinessTest {
    private static final List<Long> HOSTS = List.of(1L, 2L, 3L);
    private static final long PATIENCE = 30;

    private final HostStartupReadiness readiness = new HostStartupReadiness(3, PATIENCE, group -> this.others);
    private List<Optional<GroupStatus>> others = List.of(Optional.empty(), Optional.empty());

    private static ReplicaStatusSample stopped() {
        GroupStatus status = new GroupStatus(
                "carts",
                "sum",
                77,
                GroupStatus.State.STOPPED,
                0,
                0,
                0,
                0,
                List.of(),
                -1,
                Optional.of("no library"),
                List.of(),
                "",
                0,
                0);
        return new ReplicaStatusSample(new ReplicaReport(status, List.of(), List.of(), 9, 9), true, 0, List.of());
    }

    private void setOthers(ReplicaStatusSample... samples) {
        others = Stream.of(samples).map(sample -> Optional.of(sample.status())).toList();
    }

    private static ReplicaStatusSample sample(
            long leader, List<Long> voters, long progress, String unreadyReason, String... warnings) {
        GroupStatus status = new GroupStatus(
                "carts",
                "sum",
                77,
                GroupStatus.State.RUNNING,
                leader,
                5,
                9,
                9,
                voters,
                -1,
                Optional.empty(),
                List.of(warnings),
                unreadyReason,
                0,
                0);
        return new ReplicaStatusSample(new ReplicaReport(status, voters, List.of(), 9, 9), true, progress, List.of());
    }

    private String at(long now, ReplicaStatusSample sample) {
        return readiness.update(List.of(sample), HOSTS, "", now);
    }

    @Test
    void aReplicaThatAwaitsItsStateOrItsVoteIsWaitedForWithoutALimit() {
        setOthers(sample(1, HOSTS, 0, ""));
        for (long now = 0; now < 10 * PATIENCE; now += PATIENCE) {
            assertThat(at(now, sample(1, HOSTS, 0, "it is 9 entries behind")))
                    .isEqualTo("its replica of \"carts\" has not caught up since the start: it is 9 entries behind");
            assertThat(at(now, sample(1, List.of(1L, 2L), 0, ""))).endsWith("it does not vote yet");
        }
        assertThat(at(400, sample(1, HOSTS, 0, ""))).isEmpty();
        assertThat(at(401, sample(0, HOSTS, 0, "it knows no leader")))
                .as("once ready, it stays so")
                .isEmpty();
    }

    @Test
    void aStoppedReplicaIsAwaitedWhileItsGroupRunsElsewhere() {
        assertThat(at(0, stopped()))
                .startsWith("its replica of \"carts\" has failed to start")
                .contains("roll it back", "`cluster restart 3`")
                .endsWith("no library");
        assertThat(readiness.needsSurvey()).isTrue();
        setOthers(sample(1, HOSTS, 0, ""), stopped());
        assertThat(at(2 * PATIENCE, stopped())).isNotEmpty();
        setOthers(sample(0, HOSTS, 0, "it knows no leader"));
        assertThat(at(4 * PATIENCE, stopped())).isNotEmpty();
        setOthers(stopped(), stopped());
        assertThat(at(4 * PATIENCE, stopped())).isEmpty();
    }

    @Test
    void aStoppedReplicaIsAwaitedOnlyForAWhileIfItsOtherHostsDoNotRespond() {
        assertThat(at(0, stopped())).isNotEmpty();
        assertThat(at(PATIENCE - 1, stopped())).isNotEmpty();
        assertThat(at(PATIENCE, stopped())).isEmpty();
    }

    @Test
    void aReplicaThatHangsOnlyHereIsAwaitedWithoutALimit() {
        ReplicaStatusSample hanging = sample(1, HOSTS, 1, "its state machine hangs: it has been restoring");
        setOthers(sample(1, HOSTS, 0, ""));
        assertThat(at(0, hanging)).isNotEmpty();
        assertThat(at(5 * PATIENCE, hanging)).isNotEmpty();
        setOthers(hanging);
        assertThat(at(6 * PATIENCE, hanging)).isEmpty();
    }

    @Test
    void anOrdinaryStartSurveysNoOtherHost() {
        assertThat(at(0, sample(0, HOSTS, 0, "it knows no leader"))).isNotEmpty();
        assertThat(at(1, sample(1, HOSTS, 0, ""))).isEmpty();
        assertThat(readiness.needsSurvey()).isFalse();
    }

    @Test
    void aReplicaThatHangsIsExemptOnlyWithoutProgress() {
        String hangs = "its state machine hangs: it has been restoring";
        assertThat(at(0, sample(1, HOSTS, 1, hangs, hangs)))
                .doesNotContain(" hangs: ")
                .contains("hangs");
        assertThat(at(PATIENCE, sample(1, HOSTS, 2, hangs, hangs))).isNotEmpty();
        assertThat(at(2 * PATIENCE - 1, sample(1, HOSTS, 2, hangs, hangs))).isNotEmpty();
        assertThat(at(2 * PATIENCE, sample(1, HOSTS, 2, hangs, hangs))).isEmpty();
    }

    @Test
    void theTimeWithoutALeaderCountsOnlyWhileTheHostsHaveOne() {
        ReplicaStatusSample leaderless = sample(0, HOSTS, 0, "it knows no leader");
        assertThat(at(0, leaderless)).isNotEmpty();
        readiness.onHostUnready();
        assertThat(at(PATIENCE, leaderless)).isNotEmpty();
        assertThat(at(2 * PATIENCE, leaderless)).isEmpty();
    }

    /** Four voters, of which one is dead, survive no further loss. */
    @Test
    void aReplacedHostThatStillVotesIsWaitedForUpToTheLimit() {
        List<Long> withFormer = List.of(1L, 2L, 3L, 9L);
        assertThat(at(0, sample(1, withFormer, 1, ""))).endsWith("a former host still votes in its group");
        assertThat(at(PATIENCE, sample(1, withFormer, 2, ""))).isEmpty();
    }
}
