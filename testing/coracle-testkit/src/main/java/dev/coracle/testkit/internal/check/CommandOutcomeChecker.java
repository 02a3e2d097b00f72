package dev.coracle.testkit.internal.check;

import dev.coracle.RaftException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.ViolationSink;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that clients are told the truth about their commands. A command reported as applied must have been applied by
 * a member, and a command reported as certainly not applied must never be applied. Each command is identified by the
 * unique number that the simulation gave it.
 */
public final class CommandOutcomeChecker {
    private final ViolationSink violations;

    /** The log index at which each command was applied. */
    private final Map<Integer, Long> indexes = new HashMap<>();

    /**
     * The commands that were reported to their clients as certainly not applied, each with the exception that the
     * client received. A command is removed from this map when its client sends it again.
     */
    private final Map<Integer, RaftException> refusals = new HashMap<>();

    private long acknowledgedIndex;

    public CommandOutcomeChecker(ViolationSink violations) {
        this.violations = violations;
    }

    /** Returns the highest log index among the commands whose clients have received a successful result. */
    public long acknowledgedIndex() {
        return acknowledgedIndex;
    }

    /** The log index at which a command was applied; 0 if no member has applied it. */
    public long indexOf(int command) {
        return indexes.getOrDefault(command, 0L);
    }

    public void onApplied(int command, long index) {
        Long first = indexes.putIfAbsent(command, index);
        if (first != null && first != index) {
            fail(command, "was applied at index " + first + " and again at " + index);
        }
        checkRefusal(command);
    }

    /** Reports a violation because this group received a request that was addressed to another group. */
    public void onForeign(int request) {
        violations.report(Invariant.REQUESTS_REACH_THEIR_GROUP, "request " + request + " was meant for another group");
    }

    public void onAcknowledged(int command) {
        requireApplied(command);
        acknowledgedIndex = Math.max(acknowledgedIndex, indexOf(command));
    }

    public void onFailed(int command, RaftException failure) {
        if (!failure.certainty().mayHaveTakenEffect()) {
            refusals.put(command, failure);
            checkRefusal(command);
        } else if (failure.certainty() == RaftException.Certainty.DONE) {
            requireApplied(command);
        }
    }

    /**
     * Records that a client sends a command again. The command may now be applied, even if an earlier attempt was
     * reported as certainly not applied.
     */
    public void onRetry(int command) {
        refusals.remove(command);
    }

    private void requireApplied(int command) {
        if (indexOf(command) == 0) {
            fail(command, "was reported as applied, and no member has applied it");
        }
    }

    private void checkRefusal(int command) {
        RaftException refusal = refusals.get(command);
        if (refusal != null && indexOf(command) != 0) {
            fail(
                    command,
                    "was applied at index " + indexOf(command) + ", and its caller was told " + refusal.certainty()
                            + ", " + refusal.kind() + ": " + refusal.getMessage());
        }
    }

    private void fail(int command, String text) {
        violations.report(Invariant.CERTAINTY, "request " + command + " " + text);
    }
}
