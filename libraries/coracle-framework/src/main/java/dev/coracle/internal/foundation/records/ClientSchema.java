package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The records of a client's commands and results.
 *
 * @param accepted the IDs of the changes that the client accepts
 */
public record ClientSchema(CodecSchema codecs, Set<String> accepted) {
    /** The schema of a client that has nothing to compare. */
    public static final ClientSchema NONE = new ClientSchema(CodecSchema.EMPTY, Set.of());

    public static ClientSchema of(Codec<?> commands, Codec<?> results, Set<String> accepted) {
        CodecSchema codecs = CodecSchema.of(commands, results, null).forClients();
        return codecs.codecs().isEmpty() || VersionedByOwner.isTypeOf(commands)
                ? NONE
                : new ClientSchema(codecs, accepted);
    }

    public boolean isNone() {
        return codecs.codecs().isEmpty();
    }

    public ClientSchema accepting(Set<String> ids) {
        return isNone() || ids.isEmpty() ? this : new ClientSchema(codecs, SchemaChanges.union(accepted, ids));
    }

    /** Returns why this client must not talk to a member with the given schema, or null if it may. */
    public @Nullable String refusal(WriterSchema member) {
        SchemaChanges changes = SchemaChanges.of(member.declared().forClients(), codecs)
                .misreading()
                .without(member.acceptedWith(accepted));
        return changes.isEmpty()
                ? null
                : changes.refusal("this client's commands or results", "the client's acceptCodecShape", accepted);
    }
}
