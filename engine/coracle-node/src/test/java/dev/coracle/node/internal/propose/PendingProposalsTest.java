package dev.coracle.node.internal.propose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.request.RecordingReply;
import dev.coracle.raft.Check;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PendingProposalsTest {
    private final List<NodeRequest.Replicated<?>> lost = new ArrayList<>();
    private final PendingProposals pending = new PendingProposals(lost::add);
    private final RecordingReply reply = new RecordingReply();

    @Test
    void findsTheRequestOfAnAppliedEntry() {
        NodeRequest.Proposal first = add(1, 5);
        NodeRequest.Proposal second = add(1, 7);
        assertThat(pending.take(1, 4)).isNull();
        assertThat((Object) pending.take(1, 5)).isSameAs(first);
        assertThat(pending.take(1, 6)).isNull();
        assertThat((Object) pending.take(1, 7)).isSameAs(second);
        assertThat(pending.size()).isZero();
        assertThat(lost).isEmpty();
    }

    @Test
    void anEntryOfAnotherTermMeansThatTheRequestIsLost() {
        NodeRequest.Proposal proposal = add(1, 5);
        assertThat(pending.take(2, 5)).isNull();
        assertThat(lost).containsExactly(proposal);
        assertThat(pending.size()).isZero();
    }

    @Test
    void theAppliedEntryDecidesBetweenTwoRequestsAtOneIndex() {
        NodeRequest.Proposal old5 = add(1, 5);
        NodeRequest.Proposal old6 = add(1, 6);
        NodeRequest.Proposal old7 = add(1, 7);
        NodeRequest.Proposal new6 = add(3, 6);
        assertThat((Object) pending.take(1, 5)).isSameAs(old5);
        assertThat(lost).as("the old entries may still win").isEmpty();
        assertThat((Object) pending.take(3, 6)).isSameAs(new6);
        assertThat(lost).containsExactly(old6);
        assertThat((Object) pending.take(1, 7)).isSameAs(old7);
        assertThat(pending.size()).isZero();
    }

    @Test
    void anOvertakenRequestWinsIfItsEntryIsTheOneThatIsApplied() {
        NodeRequest.Proposal old6 = add(1, 6);
        NodeRequest.Proposal new6 = add(3, 6);
        assertThat((Object) pending.take(1, 6)).isSameAs(old6);
        assertThat(lost).containsExactly(new6);
    }

    @Test
    void everyRequestThatASnapshotCoversIsReportedAsSkipped() {
        NodeRequest.Proposal old8 = add(1, 8);
        NodeRequest.Proposal new7 = add(2, 7);
        NodeRequest.Proposal new8 = add(2, 8);
        NodeRequest.Proposal new9 = add(2, 9);
        List<NodeRequest.Replicated<?>> skipped = new ArrayList<>();
        pending.skipTo(8, skipped::add);
        assertThat(skipped).containsExactlyInAnyOrder(old8, new7, new8);
        assertThat((Object) pending.take(2, 9)).isSameAs(new9);
        assertThat(lost).isEmpty();
    }

    @Test
    void skippingTheIndexOfAPendingRequestBreaksAnInvariant() {
        add(1, 5);
        assertThatThrownBy(() -> pending.take(1, 6))
                .isInstanceOf(Check.BrokenInvariantException.class)
                .hasMessage("index 6 is applied, 5 was not");
    }

    private NodeRequest.Proposal add(long term, long index) {
        NodeRequest.Proposal proposal = reply.at(term, index);
        pending.add(proposal);
        return proposal;
    }
}
