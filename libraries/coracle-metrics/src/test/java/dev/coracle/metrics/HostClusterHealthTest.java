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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostClusterHealthTest {
    /** A word is a group, and a letter its replica on one host: Leads, follows, hangs as leader, no leader, unready, stopped, or none. */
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
            ok ok dead                           | L-- --L     | CRITICAL | A group is unavailable                | 0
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
            assertThat(verdict.headline()).isEqualTo(headline);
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

    private static HostStatus status(long host, Map<String, String> layouts) {
        List<GroupStatus> groups = new ArrayList<>();
        layouts.forEach((name, layout) -> {
            char own = layout.charAt((int) host - 1);
            long leader = own == 's' ? 0 : layout.replace('h', 'L').indexOf('L') + 1L;
            List<Long> voters = LongStream.rangeClosed(1, layout.length())
                    .filter(id -> own != 's' && layout.charAt((int) id - 1) != '-')
                    .boxed()
                    .toList();
            if (own != '-') {
                groups.add(new GroupStatus(
                        name,
                        "t",
                        7,
                        own == 's' ? GroupStatus.State.STOPPED : GroupStatus.State.RUNNING,
                        leader,
                        1,
                        1,
                        1,
                        voters,
                        -1,
                        Optional.empty(),
                        own == 'h' ? List.of("its state machine hangs: entry 5") : List.of(),
                        own == 'u' ? "it is behind" : "",
                        0,
                        0));
            }
        });
        return new HostStatus(host, List.of(), groups);
    }
}
