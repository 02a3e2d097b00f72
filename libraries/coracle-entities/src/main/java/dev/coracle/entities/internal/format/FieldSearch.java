package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request for one bounded step of a search by field.
 *
 * @param valueHash the hash of the wanted value
 * @param limit the number of matches after which the step ends
 * @param comparable the IDs of the schemas from which the caller reads the field unchanged. The shard returns all
 *     states of other schemas, and the caller converts and compares them
 * @param schema the ID of the caller's schema for states
 */
public record FieldSearch(String field, long valueHash, String after, int limit, List<Long> comparable, long schema)
        implements ShardRequest {
    public FieldSearch {
        Objects.requireNonNull(field, "field");
        EntityStringValidator.checkKey("after", after, 0);
        EntityStringValidator.checkLimit(limit);
        comparable = List.copyOf(comparable);
    }

    /**
     * The response to one step.
     *
     * @param states the states that may match, in key order
     * @param next the key after which the search continues, or null at the end of the shard
     * @param otherSchemas the schemas that stored states may have, other than those that the request lists
     */
    public record Candidates(
            List<ShardRowPage.Item> states, @Nullable String next, List<byte[]> otherSchemas) {
        public static final Codec<Candidates> CODEC = Codec.records(Candidates.class);
    }
}
