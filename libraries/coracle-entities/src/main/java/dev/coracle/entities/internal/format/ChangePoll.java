package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A long poll for the keys of the entities whose states have changed.
 *
 * @param feed the change feed that served the previous poll, or null for the first poll
 * @param position the number of that feed's changes that the caller has seen
 */
public record ChangePoll(@Nullable UUID feed, long position) implements ShardRequest {
    public static final ChangePoll FIRST = new ChangePoll(null, 0);

    /** The number of changes that a leader remembers. A caller that falls further behind gets a gap. */
    public static final int MAX_KEYS = 4096;

    /**
     * The response to a poll.
     *
     * @param hasGap whether the changes since the poll's position are unknown, so that any entity may have changed
     */
    public record Changes(ChangePoll next, boolean hasGap, List<String> keys) {
        public static final Codec<Changes> CODEC = Codec.records(Changes.class);
    }
}
