package dev.coracle.internal.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupCounts;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The level and the flag for the disk follow all that release 86047c16 reads of a report. */
class ReportedLevelTest {
    private static final String BEFORE_VERSION = "00000000" + "0000000000000001".repeat(8) + "00000000" + "00000000"
            + "00000000" + "00000000" + "0000000000000000".repeat(2);

    @ParameterizedTest
    @CsvSource({
        "00000003, '',         'level 3, application 7'",
        "00000004, '',         'level 3 on disk, application 7'",
        "00000003, 0000000500, 'level 5, application 7'",
        "00000004, 0000000501, 'level 5 on disk, application 7'"
    })
    void behindTheTransfers(String stated, String appended, String text) throws Exception {
        String reply = BEFORE_VERSION + stated + "00000007" + "00000000" + appended;
        MemberReport report =
                MemberStatusRpc.decode(Member.voter(1, "host:1"), HexFormat.of().parseHex(reply));
        assertThat(report.level()).as("the level that release 86047c16 reads").isEqualTo(Integer.parseInt(stated));
        assertThat(report.versionText()).isEqualTo(text);
        assertThat(HexFormat.of().formatHex(MemberStatusRpc.encode(report))).startsWith(reply);
    }

    @Test
    void aHostsGroupsAndAdviceFollowTheUsage() throws Exception {
        String heap = "0000000000000001" + "00" + "0000000000000000";
        String reply = BEFORE_VERSION + "00000003" + "00000007" + "00000000" + "0000000500" + heap + "0000000000000000"
                + "00000000" + "000000090000000300000001000000020000000400000005" + "00000001" + "0000000178";
        MemberReport report =
                MemberStatusRpc.decode(Member.voter(1, "host:1"), HexFormat.of().parseHex(reply + "ff"));
        assertThat(report.groups()).isEqualTo(new GroupCounts(9, 3, 1, 2, 4, 5));
        assertThat(report.advice()).containsExactly("x");
        assertThat(HexFormat.of().formatHex(MemberStatusRpc.encode(report))).isEqualTo(reply);
    }
}
