package dev.coracle.internal.requests.retry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.management.status.WarningCodes;
import dev.coracle.internal.requests.command.AwaitLeaderTask;
import dev.coracle.node.Failure;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReasonCodesTest {
    private static final HexFormat HEX = HexFormat.of();

    /** An application's refusal, as release 10 has sent it. */
    private static final String REFUSAL = "0011000000000000000000000017746865726520617265206f6e6c79203720706965636573";

    @Test
    void theCodeFollowsTheByteThatRelease10ReadsAsRefusedByLog() {
        Failure failure = ReplyCallbackFactory.failure(
                Failure.Kind.COMMAND_REFUSED, Reason.STORE_FULL, "there are only 7 pieces");
        assertThat(HEX.formatHex(LeaderTaskCodec.failure(failure))).isEqualTo(REFUSAL + "00" + "0f");
        assertThat(HEX.formatHex(LeaderTaskCodec.refusalByLog(failure))).isEqualTo(REFUSAL + "01" + "0f");
    }

    @ParameterizedTest
    @CsvSource({
        "'', false, NONE",
        "01, true, NONE",
        "000f, false, STORE_FULL",
        "010f, true, STORE_FULL",
        "01fe77, true, NONE"
    })
    void failuresOfEarlierAndLaterReleasesAreRead(String end, boolean refusedByLog, Reason reason) throws Exception {
        var response = LeaderTaskCodec.read(HEX.parseHex(REFUSAL + end), new AwaitLeaderTask(), null);
        assertThat(response.failure())
                .isEqualTo(
                        ReplyCallbackFactory.failure(Failure.Kind.COMMAND_REFUSED, reason, "there are only 7 pieces"));
        assertThat(response.refusedByLog()).isEqualTo(refusedByLog);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "CHANGE_PENDING | a leader is waiting for its running tasks | AWAITS_TASKS",
                "COMMAND_REFUSED | a leader is waiting for its running tasks | NONE",
                "TIMED_OUT | host 3 is a learner now, but these groups have not given up their replicas | STILL_DRAINING",
                "REFUSED_CONFIG | node 3 is no member | NO_MEMBER",
                "REFUSED_CONFIG | address: a:1: it does not answer the leader | JOINER_ADDRESS",
                "REFUSED_CONFIG | address: a:1: and without it these groups would lose their majority: g | FORMER_HOST_NEEDED",
                "REFUSED_CONFIG | the call has hung the state machine of its leader | HUNG_CALL",
                "COMMAND_REFUSED | the query threw: a bug | QUERY_THREW",
                "COMMAND_REFUSED | the query has hung, so it is not repeated at another member. | QUERY_NOT_RETRIED",
                "COMMAND_REFUSED | the query is too wide | NONE",
                "COMMAND_REFUSED | the store is starting | STORE_STARTING"
            })
    void aPhraseDecidesOnlyIfTheCodeIsAbsent(Failure.Kind kind, String text, Reason reason) {
        byte[] withCode = LeaderTaskCodec.failure(ReplyCallbackFactory.failure(kind, text));
        assertThat(LeaderTaskCodec.failureIn(withCode).reason()).isEqualTo(Reason.NONE);
        assertThat(LeaderTaskCodec.failureIn(Arrays.copyOf(withCode, withCode.length - 2))
                        .reason())
                .isEqualTo(reason);
    }

    @ParameterizedTest
    @CsvSource({"'', HANGS", "0000000100, NONE", "0000000120, DISK_FULL", "00000001fe, NONE"})
    void aWarningsCodeWinsOverItsPhrase(String codes, Reason reason) throws Exception {
        Warnings warnings = WarningCodes.read(List.of("it hangs: x"), new ByteReader(HEX.parseHex(codes)));
        assertThat(warnings.entries()).containsExactly(new Warnings.Warning(reason, "it hangs: x"));
    }
}
