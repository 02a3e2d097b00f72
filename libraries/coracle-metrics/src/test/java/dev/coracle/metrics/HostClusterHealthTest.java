package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.MemberReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostClusterHealthTest {
    private static final String FAILURE = "the state machine failed: member 7 has no account";
    private static final String NOT_CREATED = "the group has not been created yet";

    /** A word is a group, and a letter its replica on one host: Leads, follows, hangs as leader, no leader, unready, stopped, booting, or none. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ok ok ok                             | Lff fLf     | OK       | Healthy, survives one failure         | 0
            ok ok receives                       | Lff         | OK       | Healthy, survives one failure         | 0
            ok ok ok ok ok                       | Lff-- --fLf | OK       | Healthy, survives one failure         | 0
            ok ok dead                           | Lff fLf fLf | WARNING  | Degraded, survives no failure         | 3
            ok ok ok ok dead                     | -Lf-f --Lff | WARNING  | Degraded, survives no failure         | 2
            ok ok ok ok dead                     | Lffff       | WARNING  | Degraded, survives one failure        | 0
            ok ok ok ok dead                     | Lff--       | WARNING  | Degraded, survives one failure        | 0
            ok ok ok dead-learner                | Lff-        | WARNING  | Needs attention, survives one failure | 0
            ok ok ok                             | Lfs fLu fLf | WARNING  | Groups need attention                 | 2
            leaderless leaderless dead dead      | Lff- fL-f   | WARNING  | Degraded, survives no failure         | 2
            ok ok ok ok                          | Lff- -sss   | CRITICAL | A group is unavailable                | 0
            ok ok dead                           | L-- --L     | CRITICAL | A group is unavailable, as seen by host | 0
            ok ok ok                             | hff nnn Lss | CRITICAL | 3 groups are unavailable                 | 0
            """)
    void theVerdictIsAboutAllGroups(
            String members, String groups, StatusSeverity severity, String headline, int atRisk) {
        List<MemberReport> reports = ClusterHealthTest.reports(members);
        Map<String, String> layouts = new TreeMap<>();
        Stream.of(groups.split(" ", -1)).forEach(layout -> layouts.put("g" + layouts.size(), layout));
        List<HostStatus> all = reports.stream()
                .filter(MemberReport::isAnswered)
                .map(report -> status(report.member().id(), layouts))
                .toList();

        for (HostStatus own : all) {
            ClusterHealth.Verdict verdict = new HostClusterHealth(layouts.keySet(), own, all, null).verdict(reports);
            assertThat(verdict.headline()).isEqualTo(headline.replace("by host", "by host " + own.id()));
            assertThat(verdict.severity()).isEqualTo(severity);
            assertThat(verdict.toString()).doesNotContain("leader", "voter");
            assertThat(verdict.problems())
                    .filteredOn(problem -> problem.startsWith("groups"))
                    .isEqualTo(atRisk == 0 ? List.of() : List.of("groups that one more failure would stop: " + atRisk));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "publisher-fails, OK",
        "replica-hangs, WARNING",
        "replica-full, WARNING",
        "replica-stopped, WARNING",
        "warns, WARNING"
    })
    void aHostIsMarkedOnlyForItsOwnProblems(String state, StatusSeverity severity) {
        List<MemberReport> reports = ClusterHealthTest.reports(state + " ok ok");

        assertThat(new ClusterHealth(reports, true).condition(reports.get(0)).severity())
                .isEqualTo(severity);
    }

    @Test
    void theGroupsOfARestartingHostExist() {
        HostClusterHealth health = seenBy(1, "Lfb", 1, 2, 3);

        assertThat(health.verdict(ClusterHealthTest.reports("misses-3 ok starting"))
                        .problems())
                .containsExactly("groups that one more failure would stop: 1", "host 3 is starting");
        assertThat(health.groups.get(0).notes()).containsExactly("host 3: starting");
    }

    @Test
    void aGroupThatNoHostKnowsIsNotCreatedYet() {
        HostClusterHealth health = seenBy(1, "bbb", 1, 2, 3);

        assertThat(health.condition(health.groups.get(0)).text()).isEqualTo("Not created yet");
        assertThat(health.groups.get(0).notes()).containsExactly("hosts 1, 2, 3: " + NOT_CREATED);
    }

    @Test
    void duringAPartitionThePageSaysWhoseViewItShows() {
        HostClusterHealth health = seenBy(1, "ffL", 1, 2);
        ClusterHealth.Verdict verdict = health.verdict(ClusterHealthTest.reports("ok ok dead"));

        assertThat(verdict.headline()).isEqualTo("A group is unavailable, as seen by host 1");
        assertThat(verdict.detail()).contains("If only a link is broken, other hosts' pages differ");
        assertThat(health.condition(health.groups.get(0)).text()).isEqualTo("Its leader does not answer");
        assertThat(seenBy(2, "ffL", 1, 2, 3)
                        .verdict(ClusterHealthTest.reports("misses-3 ok ok"))
                        .problems())
                .containsExactly(
                        "host 3 runs, but its replies do not reach the leader: check the network between them");
    }

    @Test
    void theSurvivorOfAnOutageNamesTheDeadHostsFirst() {
        List<MemberReport> reports = ClusterHealthTest.reports("warns dead dead");

        assertThat(seenBy(1, "nnn", 1).verdict(reports).problems())
                .startsWith("host 2 does not answer: refused", "host 3 does not answer: refused")
                .endsWith("host 1: its certificate expires soon");
        List<MemberReport> leaderless = ClusterHealthTest.reports("leaderless dead dead");
        assertThat(new ClusterHealth(leaderless, true)
                        .condition(leaderless.get(0))
                        .text())
                .isEqualTo("Running, without a majority of the hosts");
    }

    @Test
    void aFailureOfAllReplicasAppearsOnceAndInTheApplicationsWords() {
        assertThat(seenBy(1, "sss", 1, 2, 3).groups.get(0).notes()).containsExactly("hosts 1, 2, 3: " + FAILURE);
    }

    private static HostClusterHealth seenBy(long host, String layout, long... answering) {
        Map<String, String> layouts = Map.of("g", layout);
        List<HostStatus> all =
                LongStream.of(answering).mapToObj(id -> status(id, layouts)).toList();
        return new HostClusterHealth(layouts.keySet(), status(host, layouts), all, null);
    }

    private static HostStatus status(long host, Map<String, String> layouts) {
        List<GroupStatus> groups = new ArrayList<>();
        layouts.forEach((name, layout) -> {
            char own = layout.charAt((int) host - 1);
            boolean runs = own != 's' && own != 'b';
            long leader = !runs ? 0 : layout.replace('h', 'L').indexOf('L') + 1L;
            List<Long> voters = LongStream.rangeClosed(1, layout.length())
                    .filter(id -> runs && layout.charAt((int) id - 1) != '-')
                    .boxed()
                    .toList();
            if (own != '-') {
                groups.add(new GroupStatus(
                        name,
                        "t",
                        own == 'b' ? 0 : 7,
                        runs
                                ? GroupStatus.State.RUNNING
                                : own == 's' ? GroupStatus.State.STOPPED : GroupStatus.State.STARTING,
                        leader,
                        1,
                        1,
                        1,
                        voters,
                        -1,
                        runs ? Optional.empty() : Optional.of(own == 's' ? FAILURE : NOT_CREATED),
                        own == 'h' ? List.of("its state machine hangs: entry 5") : List.of(),
                        own == 'u' ? "it is behind" : "",
                        0,
                        0));
            }
        });
        return new HostStatus(host, List.of(), groups);
    }
}
