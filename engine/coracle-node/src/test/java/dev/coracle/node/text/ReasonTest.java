package dev.coracle.node.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A change that fails here gives wrong verdicts wherever members and tools of different versions meet. */
class ReasonTest {
    @Test
    void theCodesAndPhrasesNeverChange() {
        assertThat(Stream.of(Reason.values()).map(reason -> reason.code() + " <" + reason.words() + ">"))
                .containsExactly(
                        "0 <>",
                        "1 <a leader is waiting for its running tasks>",
                        "2 <have not given up>",
                        "3 < is no member>",
                        "4 <no voter is added meanwhile>",
                        "5 <address: >",
                        "6 <without it these groups would lose their majority>",
                        "7 <the group takes no calls>",
                        "8 <the call has hung>",
                        "9 <key: it was already used by another command>",
                        "10 <the query threw: >",
                        "11 <, so it is not repeated at another member>",
                        "12 <the state machine does not support client queries>",
                        "13 <the local replica cannot serve the query: >",
                        "14 <the store is starting>",
                        "15 <the store is full: >",
                        "20 <this is a RaftHost>",
                        "21 <not a member yet>",
                        "22 <the cluster at this address runs a RaftHost>",
                        "23 <the caller expects a RaftHost>",
                        "30 < hangs: >",
                        "31 <its disk hangs: >",
                        "32 <its disk is nearly full>",
                        "33 < does not vote yet: >",
                        "34 <automatic removal>",
                        "35 < is the leader according to >",
                        "36 <it knows no leader of the hosts, but its groups serve>",
                        "37 < warns: >",
                        "38 < hangs; >",
                        "39 < does not vote yet: >",
                        "40 < more replicas have warnings>",
                        "50 <it knows no leader>",
                        "51 <its replica of >",
                        "52 <it does not answer>",
                        "53 <the member is still starting>");
        assertThat(Reason.values()).allMatch(reason -> Reason.of(reason.code()) == reason);
        assertThat(Reason.of(200)).isEqualTo(Reason.NONE);
    }

    @Test
    void theWarningsOfRelease10HaveTheReasonsOfTheirPhrases() {
        Warnings warnings = Warnings.from(List.of(
                "its state machine hangs: it has been applying for 9 s",
                "its disk hangs: no write has completed for two election timeouts",
                "its disk is nearly full",
                "member 4 does not vote yet: it is catching up",
                "its replica of \"a\" warns: its state machine hangs; it has been applying for 9 s",
                "its replica of \"a\" warns: its disk is nearly full",
                "its replica of \"a\" warns: host 4 does not vote yet: it is catching up",
                "its replica of \"a\" warns: a publisher fails",
                "its replica of \"a\" has stopped"));
        assertThat(warnings.entries())
                .map(Warnings.Warning::reason)
                .containsExactly(
                        Reason.HANGS,
                        Reason.DISK_HANGS,
                        Reason.DISK_FULL,
                        Reason.AWAITS_VOTE,
                        Reason.REPLICA_STALLS,
                        Reason.REPLICA_STALLS,
                        Reason.REPLICA_AWAITS_VOTE,
                        Reason.REPLICA_WARNS,
                        Reason.NONE);
    }

    @Test
    void aPhraseInOneOfThisProcessesOwnWarningsDecidesNothing() {
        Warnings joined = Warnings.join(Stream.of(
                List.of("a publisher fails: the broker hangs: retry"), Warnings.of(Reason.DISK_FULL, List.of("full"))));
        assertThat(Warnings.from(joined.reword(text -> "member 1: " + text)).entries())
                .map(Warnings.Warning::reason)
                .containsExactly(Reason.NONE, Reason.DISK_FULL);
    }

    @Test
    void anApplicationsStoredRefusalIsNotTakenForOneOfCoracles() {
        String reused = Reason.REUSED_KEY.words();
        assertThat(PhraseMatcher.ofStoredRefusal(false, reused)).isEqualTo(Reason.REUSED_KEY);
        assertThat(PhraseMatcher.ofStoredRefusal(true, reused)).isEqualTo(Reason.NONE);
        assertThat(PhraseMatcher.ofStoredRefusal(true, "the query threw: x")).isEqualTo(Reason.NONE);
        assertThat(PhraseMatcher.ofStoredRefusal(true, "the store is starting")).isEqualTo(Reason.STORE_STARTING);
    }
}
