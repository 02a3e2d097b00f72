package dev.coracle.node.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A change that fails here gives wrong verdicts wherever members and tools of different versions meet. */
class PhraseTest {
    @Test
    void theWordsAreThoseThatReleasedVersionsWriteAndExpect() {
        assertThat(Stream.of(Phrase.values()).map(phrase -> phrase + " <" + phrase.words() + ">"))
                .containsExactlyInAnyOrder(
                        "HANGS < hangs: >",
                        "DISK_HANGS <its disk hangs: >",
                        "DISK_FULL <its disk is nearly full>",
                        "NO_LEADER <it knows no leader>",
                        "GROUPS_SERVE_ALONE <it knows no leader of the hosts, but its groups serve>",
                        "AWAITS_VOTE < does not vote yet: >",
                        "REPLICA <its replica of >",
                        "REPLICA_WARNS < warns: >",
                        "REPLICA_HANGS < hangs; >",
                        "MORE_REPLICAS_WARN < more replicas have warnings>",
                        "HOST_SILENT <it does not answer>",
                        "AUTOMATIC_REMOVAL <automatic removal>",
                        "STILL_DRAINING <have not given up>",
                        "IS_HOST <this is a RaftHost>",
                        "CALLER_EXPECTS <the caller expects >",
                        "HOST_KIND <a RaftHost>",
                        "HUNG_CALL <the call has hung>",
                        "REUSED_KEY <key: it was already used by another command>",
                        "NO_CALLS <the group takes no calls>",
                        "UNDECODABLE_CALL <the call cannot be decoded>",
                        "DISPUTED_LEADER < is the leader according to >",
                        "QUERY_THREW <the query threw: >",
                        "QUERY_NOT_RETRIED <, so it is not repeated at another member>",
                        "NO_QUERIES <the state machine does not support client queries>",
                        "AWAITS_TASKS <a leader is waiting for its running tasks>");
    }
}
