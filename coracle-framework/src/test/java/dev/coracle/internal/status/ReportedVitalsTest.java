package dev.coracle.internal.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.SnapshotTransfer;
import dev.coracle.Usage;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.node.Vitals;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReportedVitalsTest {
    /** The reply of an older version, which knows node 1 as the leader of term 1. */
    private static final String OLDER = "00000000" + "0000000000000001".repeat(7) + "ffffffffffffffff" + "00000000";

    private static final String VITALS =
            "0000000178" + "000000010000000000000003" + "00000000" + "00000000000007d0" + "0000000000000009";

    private static MemberReport report(long id, String hex) throws MalformedException {
        return MemberStatusRpc.decode(
                Member.voter(id, "host:" + id), HexFormat.of().parseHex(hex));
    }

    @Test
    void followTheFieldsOfOlderVersions() throws Exception {
        MemberReport report = report(1, OLDER + VITALS);
        assertThat(report.unreadyReason()).isEqualTo("x");
        assertThat(report.vitals()).isEqualTo(new Vitals(List.of(3L), 0, Duration.ofSeconds(2), 9));
        assertThat(HexFormat.of().formatHex(MemberStatusRpc.encode(report))).startsWith(OLDER + VITALS);
        assertThat(report(1, OLDER).vitals()).isEqualTo(Vitals.UNKNOWN);
    }

    @Test
    void areFollowedByTheVersions() throws Exception {
        String reply = OLDER + VITALS + "0000000300000007";
        MemberReport report = report(1, reply);
        assertThat(List.of(report.level(), report.applicationVersion())).containsExactly(3, 7);
        assertThat(HexFormat.of().formatHex(MemberStatusRpc.encode(report))).startsWith(reply + "00000000");
    }

    @Test
    void theVersionsAreFollowedByTheTransfers() throws Exception {
        String reply = OLDER + VITALS + "0000000300000007" + "00000001"
                + "%016x".repeat(4).formatted(2, 90, 5, 8);
        MemberReport report = report(1, reply);
        assertThat(report.transfers()).containsExactly(new SnapshotTransfer(2, 90, 5, 8));
        assertThat(HexFormat.of().formatHex(MemberStatusRpc.encode(report))).startsWith(reply);
    }

    @Test
    void theHeapAndTheUsageComeLastAndOlderVersionsStateNone() throws Exception {
        String released = OLDER + VITALS + "0000000300000007" + "00000000";
        assertThat(report(1, released).heap()).isEqualTo(Heap.UNKNOWN);

        String reply = released + "0000000500" + "%016x01%016x%016x".formatted(1 << 30, 1 << 20, 64);
        MemberReport report = report(1, reply);
        assertThat(report.heap()).isEqualTo(new Heap(1 << 30, true, 1 << 20));
        assertThat(report.sessionBytes()).isEqualTo(64);
        assertThat(report.usage()).isEmpty();

        reply += "00000001" + "0000000178" + "%016x%016x".formatted(5, 8);
        report = report(1, reply);
        assertThat(report.usage()).containsExactly(new Usage("x", 5, 8));
        assertThat(HexFormat.of().formatHex(MemberStatusRpc.encode(report)))
                .startsWith(reply + "ffffffff" + "00000000".repeat(5));
        assertThat(report(1, reply + "ffffffff" + "00000000".repeat(5))).isEqualTo(report);
    }

    @Test
    void noLeaderIsMissedIfNobodyReports() {
        MemberReport refusal = MemberStatusRpc.silent(Member.voter(1, "a.example:1"), "refused");
        assertThat(MemberReport.problems(List.of(refusal)))
                .containsExactly(
                        "no member has reported its status, so it is unknown whether the cluster works",
                        "member 1 does not answer: refused");
    }

    @Test
    void revealAMemberThatOnlyTheLeaderMisses() throws Exception {
        List<MemberReport> reports = List.of(report(1, OLDER + VITALS), report(2, OLDER), report(3, OLDER));
        assertThat(MemberReport.problems(reports)).anyMatch(problem -> problem.startsWith("member 3 runs, but"));
    }
}
