package dev.coracle.internal.effects.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.raft.ConfState;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangeVoteTest {
    private static final Map<Character, ChangeVote.Answer> ANSWERS = Map.of(
            'a',
            new ChangeVote.Answer(10, false, 1, 100),
            'd',
            new ChangeVote.Answer(20, false, 1, 100),
            '?',
            new ChangeVote.Answer(0, true, 1, 100),
            'y',
            new ChangeVote.Answer(0, false, 1, 99),
            'u',
            new ChangeVote.Answer(0, false, 2, 100));

    private static List<Long> ids(String digits) {
        return digits.chars().mapToObj(digit -> (long) digit - '0').toList();
    }

    /** Member 1 has version 1. The others agree (a), differ (d), are in doubt (?), younger (y) or upgraded (u). */
    @ParameterizedTest
    @CsvSource({
        "123, '', 1, aa, stop",
        "123, '', 1, a, open",
        "123, '', 1, a?, open",
        "123, '', 1, ad, warn",
        "123, '', 1, ay, open",
        "123, '', 1, yy, open",
        "123, '', 1, yd, warn",
        "123, '', 1, au, stop",
        "123, '', 2, au, warn",
        "123, '', 2, aa, stop",
        "12, '', 1, a, open",
        "2, '', 1, a, stop",
        "23, '', 1, ad, warn",
        "234, '', 1, daa, stop",
        "123, 145, 1, aaa, open",
        "123, 145, 1, aaaa, stop"
    })
    void onlyAMajorityThatRunsOnStopsAMember(
            String voters, String outgoing, int loggedVersion, String answers, String outcome) {
        ChangeVote vote = new ChangeVote(
                1,
                1,
                new ConfState(ids(voters), List.of(), ids(outgoing), List.of(), false),
                new EffectEntry.Digest(10, 20, 7, loggedVersion));

        for (int place = 0; place < answers.length(); place++) {
            vote.add(place + 2, ANSWERS.get(answers.charAt(place)), 100);
        }

        assertThat(vote.isOutvoted()).isEqualTo(outcome.equals("stop"));
        assertThat(vote.isAccepted()).isEqualTo(outcome.equals("warn"));
    }

    @Test
    void anAnswerKeepsItsBytes() throws MalformedException {
        byte[] bytes = HexFormat.of().parseHex("000000000000000a" + "01" + "00000002" + "0000000000000064");
        ChangeVote.Answer answer = new ChangeVote.Answer(10, true, 2, 100);

        assertThat(answer.encode()).isEqualTo(bytes);
        assertThat(ChangeVote.Answer.decode(bytes)).isEqualTo(answer);
        for (int length = 0; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> ChangeVote.Answer.decode(cut)).isInstanceOf(MalformedException.class);
        }
    }
}
