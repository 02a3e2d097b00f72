package dev.coracle.raft;

/**
 * The behavior and state that are specific to a server's current role (§5.1). Each role change creates a new object, so
 * that no state of the previous role survives.
 */
abstract sealed class Role permits Follower, Candidate, Leader {
    final Server server;

    Role(Server server) {
        this.server = server;
    }

    abstract RoleName name();

    abstract void tick();

    /** Handles a message that has the server's current term, or no term. */
    abstract StepOutcome step(Message message);

    abstract Proposal propose(Message.Propose message);

    abstract RequestOutcome transferLeader(Message.TransferLeader message);

    abstract RequestOutcome readIndex(Message.ReadIndex message);

    abstract RequestOutcome forgetLeader();

    abstract RequestOutcome requestSnapshot();

    /**
     * Returns the exception to throw if a role receives a message that {@link Server#step} should have handled itself.
     */
    static Check.BrokenInvariantException handledByServer(Message message) {
        return Check.unreachable(message.type() + " is the server's");
    }

    /** Converts the outcome of a proposal into the result that {@code step} returns for the proposal's message. */
    static StepOutcome outcome(Proposal proposal) {
        return proposal.outcome().isAccepted() ? StepOutcome.OK : StepOutcome.PROPOSAL_DROPPED;
    }
}
