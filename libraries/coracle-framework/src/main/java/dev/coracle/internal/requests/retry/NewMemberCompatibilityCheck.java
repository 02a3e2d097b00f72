package dev.coracle.internal.requests.retry;

import dev.coracle.node.Reply;
import java.util.SortedMap;
import java.util.function.Consumer;

/** Verifies that nodes are able to read the log before a configuration change adds them to the cluster. */
public interface NewMemberCompatibilityCheck {
    /** Admits every node. Used for hosted groups, whose hosts were already checked when they joined. */
    NewMemberCompatibilityCheck NONE = new NewMemberCompatibilityCheck() {
        @Override
        public <T> void admit(
                SortedMap<Long, String> newcomers, long deadlineNanos, Reply<T> reply, Consumer<Reply<T>> change) {
            change.accept(reply);
        }
    };

    /**
     * Runs {@code change} if all new nodes pass the check, and fails {@code reply} otherwise. {@code change} must
     * complete the callback that is passed to it.
     *
     * @param newcomers the addresses of the nodes that the change adds, by ID
     */
    <T> void admit(SortedMap<Long, String> newcomers, long deadlineNanos, Reply<T> reply, Consumer<Reply<T>> change);
}
