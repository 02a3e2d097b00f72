package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;

/**
 * Marks the command type of a Coracle module that keeps its own formats compatible, and checks the application's
 * schemas itself. Members and clients of such a module exchange no schemas.
 */
public interface VersionedByOwner {
    static boolean isTypeOf(Codec<?> commands) {
        return commands instanceof RecordCodec<?> records && VersionedByOwner.class.isAssignableFrom(records.type());
    }
}
