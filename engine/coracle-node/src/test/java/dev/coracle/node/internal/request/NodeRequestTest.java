package dev.coracle.node.internal.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.coracle.node.Failure;
import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

class NodeRequestTest {
    @Test
    void aProposalThatTimesOutInTheLogReleasesItsReply() {
        var proposal = new NodeRequest.Proposal(new byte[1], null, 0, new RecordingReply());
        WeakReference<?> reply = new WeakReference<>(proposal.reply);

        proposal.failAndRelease(new Failure(Failure.Kind.TIMED_OUT, 1, "the state machine hangs"));
        System.gc();

        assertThat(reply.refersTo(null)).isTrue();
        assertThatCode(proposal::finish).doesNotThrowAnyException();
    }

    /** A caller can fail a proposal while the event loop is about to check its order. */
    @Test
    void aProposalThatFailsBeforeItsAppendKeepsItsReply() {
        RecordingReply reply = new RecordingReply();
        NodeRequest.Proposal proposal = reply.proposal(0);

        proposal.fail(new Failure(Failure.Kind.UNKNOWN, 1, "the node has stopped"));

        assertThat(proposal.reply).isSameAs(reply);
    }
}
