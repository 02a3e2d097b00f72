package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.rows.RowSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the application's values for one replica of a shard. Stored values are decoded according to the
 * shard's schema history.
 */
public final class ShardSchemas {
    public final EntitySchema<?> type;
    public final SchemaVersion own;
    public final SchemaDeploymentValidator guard;
    public final ShardEventSchemas events;

    private volatile RecordedSchemas recorded;
    private volatile ShardValueReader reader;
    private volatile Mode mode = Mode.STRICT;
    private volatile List<String> warnings = List.of();

    public ShardSchemas(EntitySchema<?> type) {
        this.type = type;
        own = type.version();
        events = new ShardEventSchemas(own);
        guard = new SchemaDeploymentValidator(own, events);
        recorded = RecordedSchemas.empty(own);
        reader = new ShardValueReader(recorded);
    }

    /**
     * Loads the shard's schema history. Called when the shard's database has been opened or replaced, and when the
     * history has changed.
     */
    public void load(RowSource rows) {
        SchemaHistory history =
                Objects.requireNonNullElse(rows.get(RowKeys.schemaHistory(), SchemaHistory.CODEC), SchemaHistory.NONE);
        Map<Long, ValueSchema> schemas = new HashMap<>();
        for (SchemaHistory.Entry entry : history.entries()) {
            long id = entry.schemaId();
            schemas.put(id, ValueSchema.withId(id, () -> Objects.requireNonNull(rows.get(RowKeys.schema(id)))));
        }
        recorded = new RecordedSchemas(own, history, schemas);
        reader = new ShardValueReader(recorded);
        events.load(rows, recorded);
        // If the stored values have been migrated past this application version, do not infer renames from field
        // positions. The newer schemas may no longer say which fields have changed.
        mode = history.retiredVersions().contains(own.id) ? Mode.DECLARED_ONLY : Mode.STRICT;
        warnings = List.of();
        if (history.current() == own.id) {
            // Called only for its side effect of recording the application version in the data directory. A status
            // request also records the version, but a follower may never receive such a request.
            guard.leadershipProblem(recorded);
        }
    }

    public RecordedSchemas recorded() {
        return recorded;
    }

    public ShardValueReader reader() {
        return reader;
    }

    /** Returns an imported value, or throws if the declarations do not determine its meaning. */
    public byte[] requireImportable(@Nullable VersionedCodec codec, byte[] value) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(value);
        if (codec != null && tagged.isInline()) {
            reader.requireImportable(codec, ValueSchema.of(tagged), Mode.LENIENT);
        }
        return value;
    }

    /** Returns the stored form of a state or a table's row. */
    public byte[] encode(VersionedCodec codec, Object value) {
        return SchemaTaggedValue.byId(codec.schema.id, codec.plain.encodeReadable(value));
    }

    /** Encodes a command for a message to an entity of the given type. */
    public byte[] encodeMessage(EntitySchema<?> recipient, Object command) {
        byte[] value = recipient.requests().encodeReadable(command);
        return recipient.version().classOf(command).schema().inline(value);
    }

    /** Encodes a command for a timer. */
    public byte[] encodeTimer(Object command) {
        return SchemaTaggedValue.byId(
                own.classOf(command).schema().id, type.requests().encodeReadable(command));
    }

    /** Encodes the command that a task's handler or fallback has returned, as the command of a timer. */
    public byte[] encodeTaskResult(Object command) {
        byte[] encoded = encodeTimer(command);
        if (encoded.length > Batch.MAX_COMMAND_BYTES) {
            throw new IllegalArgumentException(
                    "the returned command: " + encoded.length + " bytes, must not exceed " + Batch.MAX_COMMAND_BYTES);
        }
        return encoded;
    }

    public Object decodeTaskInput(StoredTask task) {
        VersionedCodec codec = own.inputOfTask(task.type());
        if (codec == null) {
            throw new IllegalArgumentException("this version does not have the task type " + task.type());
        }
        return decode(codec, SchemaHistory.TASK + task.type(), task.input());
    }

    public Object decodeState(byte[] stored) {
        return decode(own.state, SchemaHistory.STATE, stored);
    }

    public Object decodeRow(String table, byte[] stored) {
        return decode(rowsOf(table), SchemaHistory.ROW + recorded.storedName(table), stored);
    }

    /** Decodes a table row's key that is prefixed with a tag that identifies its schema. */
    public Object decodeRowKey(String table, byte[] tagged) {
        return decode(Objects.requireNonNull(own.tables.get(table), table).keys(), "", tagged);
    }

    /**
     * Converts a command's stored result to the application's current schema. If the application no longer has the
     * command's class, returns the result with its original schema embedded.
     */
    public byte[] toCurrentResult(String commandClass, byte[] result) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(result);
        SchemaVersion.RequestClass command = own.classNamed(commandClass);
        ValueSchema writer = writerOf(tagged, "", own.state.schema);
        if (command == null) {
            return writer.inline(tagged.value());
        }
        VersionedCodec codec = command.result();
        return SchemaTaggedValue.byId(
                codec.schema.id, codec.plain.encode(reader.decode(codec, tagged.value(), writer, Mode.LENIENT)));
    }

    public Object decodeRequest(byte[] stored) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(stored);
        if (own.isRequestSchema(tagged.schemaId())) {
            return requireValue(own.requests.plain.decode(tagged.value()));
        }
        return decode(own.requests, tagged.isTagged() ? "" : roleOfRequest(stored), stored);
    }

    /** Returns true if a function converts a request to another class. */
    public boolean isRemovedCommand(byte[] request) {
        if (own.sharedMigrations.isEmpty()) {
            return false;
        }
        String name = new SchemaTaggedValue(request).className();
        return recorded.classNamed(name) == null && own.convertsRemovedCommand(name);
    }

    public VersionedCodec rowsOf(String table) {
        return Objects.requireNonNull(own.tables.get(table), table).rows();
    }

    public static String roleOfRequest(byte[] request) {
        return SchemaHistory.REQUEST + new SchemaTaggedValue(request).className();
    }

    /**
     * Returns the name that a request's class had before the shard began to store schema IDs with its values. If the
     * class has been renamed since, the former name is looked up in both this application version's schema and the
     * caller's.
     */
    public String untaggedNameOf(byte[] request) {
        String name = new SchemaTaggedValue(request).className();
        if (recorded.untagged(SchemaHistory.REQUEST + name) != null) {
            return name;
        }
        ValueSchema callers;
        try {
            callers = writerOf(new SchemaTaggedValue(request), "", own.requests.schema);
        } catch (IllegalArgumentException corrupt) {
            return name;
        }
        return Stream.of(own.requests.schema, callers)
                .map(schema -> schema.type.field(name))
                .filter(Objects::nonNull)
                .flatMap(field -> field.formerNames().stream())
                .filter(former -> recorded.untagged(SchemaHistory.REQUEST + former) != null)
                .findFirst()
                .orElse(name);
    }

    private Object decode(VersionedCodec codec, String role, byte[] stored) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(stored);
        return requireValue(reader.decode(codec, tagged.value(), writerOf(tagged, role, codec.schema), mode));
    }

    private static Object requireValue(@Nullable Object value) {
        if (value == null) {
            throw new IllegalArgumentException("the value is null");
        }
        return value;
    }

    /**
     * Returns the schema with which a value was written.
     *
     * @param current the application's current schema for this kind of value. It is assumed if the value has no schema
     *     tag and the shard records no schema for it
     */
    public ValueSchema writerOf(SchemaTaggedValue value, String role, ValueSchema current) {
        long id = value.schemaId();
        if (id == current.id) {
            return current;
        }
        if (value.isInline()) {
            return ValueSchema.of(value);
        }
        ValueSchema schema = find(id, role);
        if (schema == null && id != 0) {
            throw new IllegalArgumentException("the value's schema " + Long.toHexString(id) + " is not recorded");
        }
        return schema == null ? current : schema;
    }

    /**
     * Returns the recorded schema with the given ID, or null. The ID 0 selects the schema for values of the kind
     * {@code role} that have no schema tag.
     */
    public @Nullable ValueSchema find(long id, String role) {
        return id == 0 ? recorded.untagged(role) : recorded.schemas.get(id);
    }

    /**
     * Adds a warning about an undecodable stored value to the shard's status. The warning stays until the replica
     * restarts or the schemas change.
     */
    public void onUndecodable(String description) {
        warnings = List.of(description + ". Deploy a version that can convert the value; `coracle entities migrate`"
                + " counts such values");
    }

    public List<String> warnings() {
        return warnings;
    }
}
