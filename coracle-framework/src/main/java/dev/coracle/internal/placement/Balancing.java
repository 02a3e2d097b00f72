package dev.coracle.internal.placement;

import dev.coracle.internal.base.Replies;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/** Joins the outcomes of all groups into the reply to one request to balance the leaders. Thread-safe. */
final class Balancing {
    private final int groups;
    private final Reply<Integer> reply;

    // Guarded by this, until all groups have ended.
    private int ended;
    private int moved;
    private int failed;
    private @Nullable String firstFailure;

    Balancing(int groups, Reply<Integer> reply) {
        this.groups = groups;
        this.reply = reply;
    }

    Reply<Boolean> replyOf(String group) {
        return Replies.of(
                hasMoved -> end(hasMoved, null), failure -> end(false, "\"" + group + "\": " + failure.text()));
    }

    private void end(boolean hasMoved, @Nullable String failure) {
        synchronized (this) {
            moved += hasMoved ? 1 : 0;
            failed += failure == null ? 0 : 1;
            firstFailure = firstFailure == null ? failure : firstFailure;
            if (++ended < groups) {
                return;
            }
        }
        if (failed == 0) {
            reply.done(moved);
        } else {
            reply.failed(Replies.failure(
                    Failure.Kind.UNKNOWN,
                    moved + " leaders have moved, but " + failed + " of " + groups
                            + " groups could not be balanced, such as " + firstFailure));
        }
    }
}
