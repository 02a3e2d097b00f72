package dev.coracle.internal.management.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.GroupCounts;
import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.SnapshotTransfer;
import dev.coracle.Usage;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.node.Vitals;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The status reply of level 10, which members and tools of that level read by position. */
class MemberStatusRpcTest {
    /** The Raft state of a member that has known node 1 as the leader of term 1 for five seconds. */
    private static final String RAFT =
            "00000000" + "%016x".repeat(7).formatted(1, 1, 5_000, 1, 1, 1, 1) + "ffffffffffffffff" + "00000000";

    private static final String VITALS =
            "0000000178" + "000000010000000000000003" + "00000000" + "00000000000007d0" + "0000000000000009";
    private static final String TRANSFERS = "00000001" + "%016x".repeat(4).formatted(2, 90, 5, 8);
    private static final String HEAP = "%016x01%016x%016x".formatted(1 << 30, 1 << 20, 64);
    private static final String USAGE = "00000001" + "0000000178" + "%016x%016x".formatted(5, 8);
    private static final String GROUPS = "%08x".repeat(6).formatted(9, 3, 1, 2, 4, 5);
    private static final String ADVICE = "00000001" + "0000000179";

    /** Returns a reply of application version 7. The flag for state on disk appears in two places. */
    private static String reply(boolean onDisk) {
        return RAFT + VITALS + (onDisk ? "00000004" : "00000003") + "00000007" + TRANSFERS + "0000000a"
                + (onDisk ? "01" : "00") + HEAP + USAGE + GROUPS + ADVICE;
    }

    private static MemberReport report(long id, String hex) throws MalformedException {
        return MemberStatusRpc.read(
                Member.voter(id, "host:" + id), new ByteReader(HexFormat.of().parseHex(hex)));
    }

    @Test
    void level11AppendsTheRequiredLevelTheRollbackWindowAndTheRelease() throws Exception {
        String reply = reply(false).replace("0000000a00" + HEAP, "0000000b00" + HEAP) + "0000000a" + "00000000000003e8"
                + "0000000c";
        MemberReport report = report(1, reply + "ff");
        assertThat(report.requiredLevel()).isEqualTo(10);
        assertThat(report.rollbackRemaining()).hasSeconds(1);
        assertThat(report.versionText()).isEqualTo("release 12, level 11, application 7");
        assertThat(HexFormat.of().formatHex(MemberStatusRpc.RPC.response().encode(report)))
                .isEqualTo(reply);
    }

    @ParameterizedTest
    @CsvSource({
        "false, 'release 10 or earlier, level 10, application 7'",
        "true, 'release 10 or earlier, level 10 on disk, application 7'"
    })
    void eachFieldKeepsItsPositionAndTrailingBytesAreIgnored(boolean onDisk, String version) throws Exception {
        MemberReport report = report(1, reply(onDisk) + "ff");
        assertThat(report.unreadyReason()).isEqualTo("x");
        assertThat(report.vitals()).isEqualTo(new Vitals(List.of(3L), 0, Duration.ofSeconds(2), 9));
        assertThat(report.versionText()).isEqualTo(version);
        assertThat(report.transfers()).containsExactly(new SnapshotTransfer(2, 90, 5, 8));
        assertThat(report.heap()).isEqualTo(new Heap(1 << 30, true, 1 << 20));
        assertThat(report.sessionBytes()).isEqualTo(64);
        assertThat(report.usage()).containsExactly(new Usage("x", 5, 8));
        assertThat(report.groups()).isEqualTo(new GroupCounts(9, 3, 1, 2, 4, 5));
        assertThat(report.advice()).containsExactly("y");
        assertThat(HexFormat.of().formatHex(MemberStatusRpc.RPC.response().encode(report)))
                .isEqualTo(reply(onDisk));
    }

    @Test
    void aShorterReplyIsRefused() {
        assertThatThrownBy(() -> report(1, RAFT + VITALS)).isInstanceOf(MalformedException.class);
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
    void theVitalsRevealAMemberThatOnlyTheLeaderMisses() throws Exception {
        String missesNobody = reply(false).replace(VITALS, "00".repeat(28));
        List<MemberReport> reports = List.of(report(1, reply(false)), report(2, missesNobody), report(3, missesNobody));
        assertThat(MemberReport.problems(reports)).anyMatch(problem -> problem.startsWith("member 3 runs, but"));
    }
}
