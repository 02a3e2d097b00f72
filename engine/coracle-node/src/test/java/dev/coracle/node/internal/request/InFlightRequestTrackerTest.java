package dev.coracle.node.internal.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Failure;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.HardState;
import java.util.List;
import org.junit.jupiter.api.Test;

class InFlightRequestTrackerTest {
    private final RecordingReply reply = new RecordingReply();
    private final InFlightRequestTracker tracker = new InFlightRequestTracker(
            new NodeSettings(),
            new NodeState(HardState.EMPTY, 0, ConfState.EMPTY),
            new RequestQueue(8, 1 << 20, ByteBudget.Share.UNLIMITED, new NodeLifecycle(1, "")));

    @Test
    void requestsThatTimeOutReleaseTheirReplies() {
        NodeRequest.Proposal inLog = reply.at(1, 1);
        var staleRead = new NodeRequest.Read(false, false, 0, reply);
        var linearizableRead = new NodeRequest.Read(true, false, 0, reply);
        List<NodeRequest<?>> requests = List.of(inLog, reply.proposal(0), staleRead, linearizableRead);
        requests.forEach(tracker::add);

        tracker.endTurn(1_000_000_000);
        // The state machine responds late.
        inLog.finish();
        staleRead.done(1L);
        linearizableRead.done(1L);

        assertThat(requests).allSatisfy(request -> assertThat(request.reply).isNull());
        assertThat(reply.failures).hasSameSizeAs(requests);
        assertThat(reply.results).isEmpty();
    }

    /** A caller can fail a proposal while the event loop is about to check its order. */
    @Test
    void aProposalThatItsCallerFailsKeepsItsReply() {
        NodeRequest.Proposal proposal = reply.proposal(0);
        tracker.add(proposal);

        proposal.fail(new Failure(Failure.Kind.UNKNOWN, 1, "the node has stopped"));

        assertThat(proposal.reply).isSameAs(reply);
    }
}
