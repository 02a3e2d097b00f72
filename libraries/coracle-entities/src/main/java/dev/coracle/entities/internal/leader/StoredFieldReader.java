package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.schema.RecordedSchemas;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.StateField;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Reads one field from state rows, as the field was stored. It runs no conversion and no application code. */
final class StoredFieldReader {
    private final ShardSchemas schemas;
    private final String path;
    private final Map<Long, Optional<StateField>> fields = new HashMap<>();

    StoredFieldReader(ShardSchemas schemas, String path) {
        this.schemas = schemas;
        this.path = path;
    }

    /** Returns a test for the IDs of schemas whose field, according to the history, means the same as the reader's. */
    static Predicate<Long> isUnconverted(RecordedSchemas recorded, String path, long readerId) {
        List<Long> converted = recorded.history.entries().stream()
                .filter(entry -> entry.role().equals(SchemaHistory.STATE)
                        && !entry.isUntagged()
                        && !(entry.declarations().isEmpty() && entry.notes().isEmpty()))
                .filter(entry -> StateField.find(recorded.schemaOf(entry), path)
                        .filter(field -> field.isConvertedIn(entry))
                        .isPresent())
                .map(SchemaHistory.Entry::schemaId)
                .toList();
        return id -> id == readerId || !(converted.contains(id) || converted.contains(readerId));
    }

    static SchemaTaggedValue stateIn(byte[] row) {
        return new SchemaTaggedValue(RowValueFormats.STATE.decode(row).value());
    }

    /** Returns the hash of the field's value, or 0 if the state has no tag, lacks the field or cannot be decoded. */
    long hashIn(SchemaTaggedValue state) {
        ValueSchema writer = schemas.recorded().schemas.get(state.schemaId());
        StateField field = writer == null
                ? null
                : fields.computeIfAbsent(writer.id, id -> StateField.find(writer, path))
                        .orElse(null);
        try {
            return writer == null || field == null
                    ? 0
                    : StateField.hash(field.textIn(writer.values.decode(state.value())));
        } catch (IllegalArgumentException undecodable) {
            return 0;
        }
    }
}
