package dev.coracle.node.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records the results and failures of requests. */
public final class RecordingReply implements Reply<@Nullable Object> {
    final List<@Nullable Object> results = new ArrayList<>();
    final List<Failure> failures = new ArrayList<>();

    @Override
    public void done(@Nullable Object result) {
        results.add(result);
    }

    @Override
    public void failed(Failure failure) {
        failures.add(failure);
    }

    NodeRequest.Proposal proposal(long deadlineNanos) {
        return new NodeRequest.Proposal(new byte[10], null, deadlineNanos, this);
    }

    public NodeRequest.Proposal at(long term, long index) {
        NodeRequest.Proposal proposal = proposal(0);
        proposal.setPosition(term, index);
        return proposal;
    }
}
