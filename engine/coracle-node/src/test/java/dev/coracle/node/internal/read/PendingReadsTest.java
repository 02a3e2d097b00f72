package dev.coracle.node.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.raft.Bytes;
import dev.coracle.raft.Entry;
import dev.coracle.raft.Message;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PendingReadsTest {
    private static PendingReads run(long seed) {
        return new PendingReads(2, new Random(seed)::nextInt);
    }

    @Test
    void anAnswerMatchesOnlyItsOwnReadIndexRequest() {
        PendingReads reads = run(1);
        Bytes first = reads.ask(List.of(), 7, 1, 0, 0, false);
        Bytes second = reads.ask(List.of(), 7, 1, 0, 0, false);

        assertThat(reads.answered(second)).isNotNull();
        assertThat(reads.answered(first)).as("the answers changed places").isNotNull();
        assertThat(reads.answered(first)).as("the answer came twice").isNull();
        assertThat(reads.hasRequestAsOldAs(1)).isFalse();
    }

    /** Such an answer may carry an index from before the crash, and miss writes that were acknowledged since. */
    @Test
    void anAnswerToARequestFromBeforeARestartIsIgnored() {
        Bytes before = run(1).ask(List.of(), 7, 1, 0, 0, false);
        PendingReads restarted = run(2);
        Bytes now = restarted.ask(List.of(), 7, 1, 0, 0, false);

        assertThat(restarted.answered(before)).isNull();
        assertThat(restarted.answered(now)).isNotNull();
    }

    @Test
    void aLeadersRequestRecordsWhenItsRoundBegan() {
        PendingReads reads = run(1);
        assertThat(reads.hasLeaderRoundSince(3, 100)).isFalse();
        Bytes asked = reads.ask(List.of(), 7, 1, 100, 3, false);
        assertThat(reads.hasLeaderRoundSince(3, 100)).isTrue();
        assertThat(reads.hasLeaderRoundSince(3, 101)).isFalse();
        assertThat(reads.hasLeaderRoundSince(4, 100)).isFalse();

        PendingReads.Batch batch = reads.answered(asked);

        assertThat(batch).isNotNull();
        assertThat(batch.askedNanos()).isEqualTo(100);
        assertThat(batch.leaderTerm()).isEqualTo(3);
        assertThat(reads.hasLeaderRoundSince(3, 100)).isFalse();
    }

    @Test
    void onlyARequestMarkedAsLeasedMayBeAnsweredFromTheLease() {
        PendingReads reads = run(1);
        assertThat(PendingReads.isLeased(request(reads.ask(List.of(), 7, 1, 0, 0, true))))
                .isTrue();
        assertThat(PendingReads.isLeased(request(reads.ask(List.of(), 7, 1, 0, 0, false))))
                .isFalse();
        assertThat(PendingReads.isLeased(new Message.ReadIndex(2, 1, List.of())))
                .isFalse();
    }

    @Test
    void aContextKeepsItsFormat() {
        PendingReads reads = new PendingReads(2, bound -> 5);
        String id = "0000000500000005" + "000000000000000";

        assertThat(reads.ask(List.of(), 7, 1, 0, 0, false).array())
                .asHexString()
                .isEqualToIgnoringCase(id + "1" + "436f72615465726d" + "0000000000000002" + "0000000000000007");
        assertThat(reads.ask(List.of(), 7, 1, 0, 0, true).array()).asHexString().isEqualTo(id + "2" + "00");
    }

    @Test
    void aTermCountsOnlyForTheNodeThatMadeTheRequest() {
        Message.ReadIndex request = request(run(1).ask(List.of(), 7, 1, 0, 0, false));

        assertThat(PendingReads.senderTerm(request)).isEqualTo(7);
        assertThat(PendingReads.senderTerm(new Message.ReadIndex(3, 1, request.entries())))
                .isZero();
    }

    @Test
    void aForeignContextHasNoTerm() {
        byte[] own = run(1).ask(List.of(), 7, 1, 0, 0, false).array();
        for (int length = 0; length < 2 * own.length; length++) {
            byte[] foreign = Arrays.copyOf(own, length);
            if (length == own.length) {
                foreign[16]++;
            }
            assertThat(PendingReads.senderTerm(request(Bytes.of(foreign)))).isZero();
        }
        assertThat(PendingReads.senderTerm(new Message.ReadIndex(2, 1, List.of())))
                .isZero();
    }

    private static Message.ReadIndex request(Bytes name) {
        return new Message.ReadIndex(2, 1, List.of(Entry.normal(name.array())));
    }
}
