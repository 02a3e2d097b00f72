package dev.coracle.node.internal.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Failure;
import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

class NodeRequestTest {
    @Test
    void aTimedOutProposalReleasesItsReplyAndCanStillBeApplied() {
        var proposal = new NodeRequest.Proposal(new byte[1], null, 0, new RecordingReply());
        WeakReference<?> reply = new WeakReference<>(proposal.reply);

        proposal.fail(new Failure(Failure.Kind.TIMED_OUT, 1, "the state machine hangs"));
        System.gc();

        assertThat(reply.refersTo(null)).isTrue();
        proposal.finish();
        assertThat(proposal.isOpen()).isFalse();
    }
}
