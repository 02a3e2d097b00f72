package dev.coracle.internal.request;

import dev.coracle.node.Reply;
import java.util.SortedMap;
import java.util.function.Consumer;

/** The check that nodes can read the log, before a configuration change adds them. */
public interface NewcomerCheck {
    /** Admits every node, for a group whose hosts were checked when they joined. */
    NewcomerCheck NONE = new NewcomerCheck() {
        @Override
        public <T> void admit(
                SortedMap<Long, String> newcomers, long deadlineNanos, Reply<T> reply, Consumer<Reply<T>> change) {
            change.accept(reply);
        }
    };

    /**
     * Runs {@code change}, which must complete the reply that it gets, or fails {@code reply}.
     *
     * @param newcomers the addresses of the nodes that the change adds, by id
     */
    <T> void admit(SortedMap<Long, String> newcomers, long deadlineNanos, Reply<T> reply, Consumer<Reply<T>> change);
}
