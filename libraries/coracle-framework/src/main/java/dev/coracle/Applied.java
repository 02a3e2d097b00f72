package dev.coracle;

import org.jspecify.annotations.Nullable;

/**
 * The result of an applied command, together with its log index. Later versions may add record components, so use the
 * accessors rather than the constructor or record patterns.
 *
 * @param index the index of the command's log entry, which can be passed to {@link Raft#readAt}
 * @param result the value that the state machine's {@code apply} returned
 */
public record Applied<R extends @Nullable Object>(long index, R result) {}
