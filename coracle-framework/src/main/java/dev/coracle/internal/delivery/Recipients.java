package dev.coracle.internal.delivery;

import dev.coracle.internal.request.Route;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** The other groups of a group's host. Thread-safe. */
public interface Recipients {
    /** For a single member. */
    Recipients NONE = new Recipients() {
        @Override
        public OptionalInt shardsOf(String recipient) {
            return OptionalInt.empty();
        }

        @Override
        public @Nullable Route routeTo(String group) {
            return null;
        }
    };

    /** The number of shards of a set, or 0 for a single group; empty if the host knows neither. */
    OptionalInt shardsOf(String recipient);

    /** Null if the host does not know the group. */
    @Nullable
    Route routeTo(String group);
}
