package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupCounts;
import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.SnapshotTransfer;
import dev.coracle.node.Vitals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterHealthTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ok                     | OK       | Healthy, survives no failure
            ok ok ok               | OK       | Healthy, survives one failure
            ok ok ok ok ok         | OK       | Healthy, survives 2 failures
            ok learner learner     | OK       | Healthy, survives no failure
            ok ok ok dead-learner  | WARNING  | Needs attention, survives one failure
            old old ok             | WARNING  | Needs attention, survives one failure
            ok ok warns            | WARNING  | Needs attention, survives one failure
            ok ok ok ok dead       | WARNING  | Degraded, survives one failure
            ok ok hangs            | WARNING  | Degraded, survives no failure
            ok ok unready          | WARNING  | Degraded, survives no failure
            ok ok leaderless       | WARNING  | Degraded, survives no failure
            ok ok deposed          | WARNING  | Degraded, survives no failure
            misses-3 ok ok         | WARNING  | Degraded, survives no failure
            no-spare ok ok         | WARNING  | Degraded, survives no failure
            ok full dead           | CRITICAL | Too few working voters
            hangs hangs hangs      | CRITICAL | The leader is failing
            dead ok ok             | CRITICAL | This member cannot reach the leader
            leaderless ok ok       | CRITICAL | No leader
            leaderless leaderless  | CRITICAL | No leader
            ok dead dead learner   | CRITICAL | Majority unreachable
            """)
    void theVerdictFollowsTheMembers(String members, StatusSeverity severity, String headline) {
        ClusterHealth.Verdict verdict = new ClusterHealth(reports(members)).verdict();
        assertThat(verdict.headline()).isEqualTo(headline);
        assertThat(verdict.severity()).isEqualTo(severity);
    }

    @Test
    void aPendingRemovalIsNoProblemOfTheLeader() {
        List<MemberReport> reports = reports("removes ok dead");
        ClusterHealth health = new ClusterHealth(reports);
        assertThat(health.condition(reports.get(0)).text()).isEqualTo("Healthy");
        assertThat(health.verdict().problems()).anyMatch(problem -> problem.contains("automatic removal"));
    }

    @Test
    void aMemberThatIsCutOffDoesNotClaimThatTheOthersHaveNoLeader() {
        assertThat(new ClusterHealth(reports("leaderless dead dead")).verdict().problems())
                .containsExactly("member 2 does not answer: refused", "member 3 does not answer: refused");
    }

    @ParameterizedTest
    @ValueSource(strings = {"opening", "starting"})
    void aRestartedMemberIsStartingAndNotCutOff(String state) {
        List<MemberReport> reports = reports("misses-3 ok " + state);
        ClusterHealth health = new ClusterHealth(reports);

        assertThat(health.condition(reports.get(2)).text()).isEqualTo("Starting");
        assertThat(health.verdict().problems())
                .filteredOn(problem -> problem.contains("member 3"))
                .containsExactly("member 3 is starting");
    }

    @ParameterizedTest
    @CsvSource({"starting, false", "reconnected, false", "ok, true", "leaderless, true"})
    void theNetworkIsBlamedOnlyIfTheMemberHasHadTimeToConnect(String state, boolean isBlamed) {
        List<MemberReport> reports = reports("misses-3 ok " + state);

        assertThat(MemberReport.problems(reports).toString().contains("check the network"))
                .isEqualTo(isBlamed);
        assertThat(new ClusterHealth(reports).isSilent(reports.get(2))).isEqualTo(isBlamed);
    }

    @Test
    void aRestartIsOneOutage() {
        LoadAndEventHistory history = new LoadAndEventHistory();
        MemberEventRecorder events = new MemberEventRecorder(history);
        events.begin(List.of(Member.voter(3, "c:1")));
        events.reported(reports("ok ok dead"), events.changes());
        events.connectionChanged(3, true);
        for (String state : List.of("opening", "starting", "dead", "starting", "reconnected")) {
            events.reported(reports("misses-3 ok " + state), events.changes());
        }
        events.reported(reports("ok ok ok"), events.changes());
        assertThat(history.events())
                .extracting(LoadAndEventHistory.Event::text)
                .containsExactly("member 3 is back", "member 3 stopped answering");

        events.reported(reports("ok ok dead"), events.changes());
        assertThat(history.events()).hasSize(3);
    }

    @Test
    void aLostConnectionIsRecordedWithoutAStatusRequest() {
        LoadAndEventHistory history = new LoadAndEventHistory();
        MemberEventRecorder memberEvents = new MemberEventRecorder(history);
        memberEvents.begin(List.of(Member.voter(2, "b:1"), Member.voter(3, "c:1")));
        memberEvents.connectionChanged(2, false);
        for (boolean connected : List.of(true, false, false, true)) {
            memberEvents.connectionChanged(3, connected);
            memberEvents.connectionChanged(9, connected);
        }
        assertThat(history.events())
                .extracting(LoadAndEventHistory.Event::text)
                .containsExactly("member 3 is back", "member 3 stopped answering");
    }

    @Test
    void anOutageIsRecordedOnceAndOutlastsWarnings() {
        LoadAndEventHistory history = new LoadAndEventHistory();
        MemberEventRecorder memberEvents = new MemberEventRecorder(history);
        memberEvents.reported(reports("ok ok dead"), memberEvents.changes());
        memberEvents.observed(3, true);
        long beforeReturn = memberEvents.changes();
        memberEvents.observed(3, false);
        memberEvents.reported(reports("ok ok dead"), beforeReturn);
        for (int i = 0; i < 100; i++) {
            history.happened(i % 2 == 0 ? StatusSeverity.WARNING : StatusSeverity.INFO, "slow");
        }
        assertThat(history.events())
                .hasSize(50)
                .extracting(LoadAndEventHistory.Event::text)
                .endsWith("slow", "member 3 is back", "member 3 stopped answering");
    }

    @Test
    void onlyChangesOfMembersAreEvents() {
        LoadAndEventHistory history = new LoadAndEventHistory();
        MemberEventRecorder events = new MemberEventRecorder(history);
        events.membersChanged(List.of(Member.voter(7, "replayed:1")));
        events.begin(List.of(Member.voter(1, "a:1")));
        events.membersChanged(List.of(Member.voter(1, "a:1"), new Member(2, "b:1", Member.Role.LEARNER)));
        events.membersChanged(List.of(new Member(1, "a:1", Member.Role.LEADER)));
        assertThat(history.events())
                .extracting(LoadAndEventHistory.Event::text)
                .containsExactly("member 2 is not in the cluster", "member 2 is a learner at b:1");
    }

    @Test
    void thePageGetsTheProgressOfTransfers() {
        assertThat(ClusterStatusJson.of(
                                "default",
                                2,
                                false,
                                List.of(report(1, "sends"), report(2, "ok")),
                                new LoadAndEventHistory(),
                                null,
                                null,
                                null)
                        .toString())
                .contains("\"transfers\":[{\"receiver\":\"2\",\"sentBytes\":30,\"totalBytes\":80}]");
    }

    /** One report per word. Node 1 leads unless a word says otherwise. */
    static List<MemberReport> reports(String members) {
        List<MemberReport> reports = new ArrayList<>();
        for (String state : members.split(" ", -1)) {
            reports.add(report(reports.size() + 1, state));
        }
        return reports;
    }

    private static MemberReport report(long id, String state) {
        Member member =
                new Member(id, "127.0.0.1:" + id, state.endsWith("learner") ? Member.Role.LEARNER : Member.Role.VOTER);
        String silence = switch (state) {
            case "dead", "dead-learner" -> "refused";
            case "old" -> "its version reports no status";
            case "opening" -> "127.0.0.1:3: the member is still starting";
            default -> "";
        };
        long term = state.equals("deposed") ? 1 : 2;
        long leader = switch (state) {
            case "dead", "dead-learner", "old", "leaderless", "opening", "starting" -> 0;
            case "deposed" -> id;
            default -> 1;
        };
        List<String> warnings = switch (state) {
            case "warns" -> List.of("its certificate expires soon");
            case "removes" -> List.of("member 3 is due for automatic removal once it has been unreachable for 20 s");
            case "hangs" -> List.of("its state machine hangs: it has been applying entry 5");
            case "receives" -> List.of("its replica of \"g\" warns: member 3 does not vote yet: it is catching up");
            case "publisher-fails" ->
                List.of(
                        "its replica of \"g\" warns: its publisher fails",
                        "2 more replicas have warnings; `cluster groups` lists them");
            case "replica-hangs" -> List.of("its replica of \"g\" warns: its state machine hangs; entry 5");
            case "replica-full" -> List.of("its replica of \"g\" warns: its disk is nearly full");
            case "replica-stopped" -> List.of("its replica of \"g\" has stopped; `cluster groups` shows the cause");
            case "starting" -> List.of("its replica of \"g\" knows no leader");
            case "full" -> List.of("its disk is nearly full");
            default -> List.of();
        };
        Vitals vitals = switch (state) {
            case "misses-3" -> new Vitals(List.of(3L), 0, Duration.ZERO, -1);
            case "no-spare" -> new Vitals(List.of(), 0, Duration.ZERO, -1);
            default -> Vitals.UNKNOWN;
        };
        String unready = switch (state) {
            case "unready" -> "it is restoring a snapshot";
            case "starting" -> "it knows no leader (the member is still starting)";
            default -> "";
        };
        List<SnapshotTransfer> transfers =
                state.equals("sends") ? List.of(new SnapshotTransfer(2, 5, 30, 80)) : List.of();
        return new MemberReport(
                member,
                silence,
                "",
                term,
                leader,
                Duration.ofSeconds(state.equals("reconnected") ? 0 : 60),
                5,
                5,
                5,
                0,
                -1,
                warnings,
                unready,
                vitals,
                false,
                0,
                transfers,
                0,
                Heap.UNKNOWN,
                0,
                List.of(),
                GroupCounts.UNKNOWN,
                List.of(),
                11,
                Duration.ZERO,
                11);
    }
}
