package dev.coracle.raft;

/**
 * The immediate result of proposing entries.
 *
 * @param outcome whether the proposal was appended, forwarded or dropped
 * @param term the term in which the entries were appended, or 0 if they were not
 * @param firstIndex the index of the first appended entry, or 0 if none was appended
 */
public record Proposal(ProposalOutcome outcome, long term, long firstIndex) {
    /** Returns the result for a proposal that this server did not append. */
    public static Proposal of(ProposalOutcome outcome) {
        return new Proposal(outcome, 0, 0);
    }
}
