package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.store.Compare;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.model.TemporaryMapSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Finds the {@linkplain TemporaryMapSchema temporary schemas} of empty maps, in repeated passes. Not thread-safe. */
final class MapSchemaSweeper {
    static final int MAX_BATCH = 100;

    private static final int MAX_VISITS = 1000;
    private static final long PASS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final Span SCHEMAS = Span.prefix(LockAndMapKeyNaming.MAP_SCHEMAS);
    private static final ByteString MAPS = ByteString.copyFromUtf8(LockAndMapKeyNaming.MAPS);
    private static final ByteString SLASH = ByteString.copyFromUtf8("/");

    /** The keys that this pass has yet to visit, or null between passes. */
    private @Nullable Span rest;

    private long passNanos;
    private long passRevision;

    /** The revision at the start of the previous pass. The writer of a newer schema may be about to add its entry. */
    private long oldRevision;

    /** The last schema that was found to be permanent. Many maps have the same one. */
    private ByteString permanent = ByteString.EMPTY;

    MapSchemaSweeper(long nowNanos) {
        passNanos = nowNanos;
    }

    /** Returns the next deletions. Each is conditional, because the state may change before it is applied. */
    List<Op> next(StoreState state, long nowNanos) {
        if (rest == null && nowNanos - passNanos >= PASS_INTERVAL_NANOS && state.revision() != oldRevision) {
            rest = SCHEMAS;
            passNanos = nowNanos;
            oldRevision = passRevision;
            passRevision = state.revision();
        }
        if (rest == null) {
            return List.of();
        }
        Keyspace keys = state.keys();
        List<Op> deletions = new ArrayList<>();
        int visits = 0;
        for (KeyValue schema : keys.ascending(rest)) {
            Span map = Span.prefix(
                    MAPS.concat(schema.key().substring(SCHEMAS.key().size())).concat(SLASH));
            if (schema.modRevision() <= oldRevision && keys.ascending(map).isEmpty() && isTemporary(schema.value())) {
                Span key = Span.of(schema.key());
                deletions.add(Op.when(Compare.modRevision(key, schema.modRevision()), Compare.absent(map))
                        .then(Op.delete(key)));
            }
            if (++visits == MAX_VISITS || deletions.size() == MAX_BATCH) {
                rest = SCHEMAS.after(schema.key());
                return deletions;
            }
        }
        rest = null;
        return deletions;
    }

    private boolean isTemporary(ByteString schema) {
        if (!schema.equals(permanent)
                && TemporaryMapSchema.isTemporary(WriterSchema.decodeOrUnknown(schema.toByteArray()))) {
            return true;
        }
        permanent = schema;
        return false;
    }
}
