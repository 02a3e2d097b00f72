package dev.coracle.testkit.internal.check;

import dev.coracle.RaftException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.ViolationSink;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that what a client is told about a command (applied, or certainly not applied) agrees with what the members
 * did. Commands are identified by their request numbers.
 */
public final class CommandLedger {
    private final ViolationSink violations;

    /** The log index at which each command was applied. */
    private final Map<Integer, Long> indexes = new HashMap<>();

    /**
     * For each command whose client was told that it was certainly not applied, the exception that said so. A retry
     * removes the command from this map.
     */
    private final Map<Integer, RaftException> refusals = new HashMap<>();

    private long acknowledgedIndex;

    public CommandLedger(ViolationSink violations) {
        this.violations = violations;
    }

    /** The highest log index of a command that was acknowledged to its caller. */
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

    public void onAcknowledged(int command) {
        requireApplied(command);
        acknowledgedIndex = Math.max(acknowledgedIndex, indexOf(command));
    }

    public void onFailed(int command, RaftException failure) {
        if (failure.certainty() != RaftException.Certainty.UNKNOWN) {
            refusals.put(command, failure);
            checkRefusal(command);
        } else if (failure.kind() == RaftException.Kind.RESULT_GONE) {
            requireApplied(command);
        }
    }

    /** Records that the caller sends a command again, so that the command may be applied despite an earlier refusal. */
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
