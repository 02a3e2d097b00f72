package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Three voting hosts report on one group. */
class MergedGroupStatusTest {
    private static final List<Member> HOSTS = LongStream.of(1, 2, 3)
            .mapToObj(id -> Member.voter(id, "127.0.0.1:700" + id))
            .toList();

    private final MergedGroupStatus survey = new MergedGroupStatus(HOSTS);

    private void reports(int host, long leader, Long... voters) {
        GroupStatus group = new GroupStatus(
                "carts",
                "sum",
                77,
                GroupStatus.State.RUNNING,
                leader,
                5,
                9,
                9,
                List.of(voters),
                -1,
                Optional.empty(),
                List.of(),
                "",
                0,
                0);
        survey.add(HOSTS.get(host - 1), new HostStatus(host, HOSTS, List.of(group)));
    }

    @Test
    void aGroupWhoseHostsAllVoteAndAgreeHasNoProblem() {
        for (int host = 1; host <= 3; host++) {
            reports(host, 1, 1L, 2L, 3L);
        }

        assertThat(survey.problems()).isEmpty();
    }

    @Test
    void reportsNoLeaderIfTheNamedLeaderIsAFollower() {
        reports(1, 0, 1L, 2L, 3L);
        reports(2, 1, 1L, 2L, 3L);

        assertThat(survey.problems()).containsExactly("groups without a leader: 1");
    }

    @Test
    void aSilentLeaderCountsOnlyIfAVoterNamesIt() {
        reports(3, 1);
        assertThat(survey.problems()).containsExactly("groups without a leader: 1");

        reports(2, 1, 1L, 2L, 3L);
        assertThat(survey.problems()).isEmpty();
    }

    /** Replacing the next volume now would cost the group its majority. */
    @Test
    void twoVotersAmongThreeVotingHostsAreAProblem() {
        reports(1, 1, 1L, 2L);
        reports(2, 1, 1L, 2L);
        reports(3, 1);

        assertThat(survey.problems()).containsExactly("groups in which a voting host does not vote yet: 1");
    }

    @Test
    void aFollowerWhoseMachineHangsDoesNotCountAsRedundancy() {
        for (Member host : HOSTS) {
            List<String> warnings = host.id() == 3 ? List.of("its state machine hangs: entry 5") : List.of();
            GroupStatus group = new GroupStatus(
                    "carts",
                    "sum",
                    77,
                    GroupStatus.State.RUNNING,
                    1,
                    5,
                    9,
                    9,
                    List.of(1L, 2L, 3L),
                    host.id() == 1 ? 1 : -1,
                    Optional.empty(),
                    warnings,
                    "",
                    0,
                    0);
            survey.add(host, new HostStatus(host.id(), HOSTS, List.of(group)));
        }
        assertThat(survey.problems()).contains("groups that one more failure would stop: 1");
    }
}
