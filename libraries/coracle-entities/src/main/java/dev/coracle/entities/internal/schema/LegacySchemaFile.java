package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.SchemaSerializer;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.SchemaTypeNode.Field;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The schemas in a {@code shape} file, as written by older Coracle releases. Those releases stored values without a
 * schema ID.
 *
 * @param roles one schema for each kind of value, such as the state or a command, named as in {@link SchemaHistory}
 */
record LegacySchemaFile(List<Field> roles) {
    /**
     * The prefix of the codec names that belong to the entity type. The file's other codecs belong to the framework.
     */
    private static final String PREFIX = "the ";

    /** Parses a file. Throws an {@code IllegalArgumentException} if the file is corrupt. */
    static LegacySchemaFile parse(byte[] bytes) {
        List<Field> roles = new ArrayList<>();
        for (Field root : SchemaSerializer.decodeRoots(bytes)) {
            if (root.name().equals(PREFIX + "request")) {
                for (Field request : root.type().fields) {
                    SchemaTypeNode single = root.type().permitting(new Field(request.name(), request.type()));
                    roles.add(
                            new Field(SchemaHistory.REQUEST + request.name(), single, List.of(), request.isRemoved()));
                }
            } else if (root.name().matches(PREFIX + "(state|(result|row|key) of .+)")) {
                roles.add(new Field(root.name().substring(PREFIX.length()), root.type(), List.of(), root.isRemoved()));
            }
        }
        return new LegacySchemaFile(roles);
    }

    /** Returns whether this file's schemas, except for removed ones, match those of the given version. */
    boolean describes(SchemaVersion version) {
        Map<String, SchemaTypeNode> present =
                roles.stream().filter(role -> !role.isRemoved()).collect(Collectors.toMap(Field::name, Field::type));
        List<SchemaVersion.Role> own = version.roles(name -> name);
        return own.size() == present.size()
                && own.stream().allMatch(role -> {
                    SchemaTypeNode type = present.get(role.name());
                    return type != null && type.hasSameStructure(role.schema().type);
                });
    }

    /** Converts this file to a schema history, for a shard whose values all use the file's schemas. */
    RecordedSchemas toHistory(SchemaVersion own) {
        List<SchemaHistory.Entry> entries = new ArrayList<>();
        Map<Long, ValueSchema> schemas = new HashMap<>();
        Map<String, String> tables = new HashMap<>();
        for (Field role : roles) {
            ValueSchema schema = ValueSchema.of(role.type());
            schemas.put(schema.id, schema);
            entries.add(new SchemaHistory.Entry(
                    role.name(), schema.id, true, !role.isRemoved() && isStored(role.name(), own)));
            String table = RecordedSchemas.tableOf(role.name());
            if (table != null) {
                tables.put(table, table);
            }
        }
        return new RecordedSchemas(own, new SchemaHistory(0, false, entries, List.of(), List.of(), tables), schemas);
    }

    /**
     * Returns whether the given kind of value is persisted, which is false for queries and their results. The schema
     * file does not distinguish commands from queries, so this method checks the application's current classes. A class
     * that no longer exists counts as a command only if there is a new command class, to which it may have been
     * renamed.
     */
    private boolean isStored(String role, SchemaVersion own) {
        String name = RecordedSchemas.classOf(role);
        if (name == null) {
            return true;
        }
        SchemaVersion.RequestClass request = own.classNamed(name);
        return request != null
                ? request.isCommand()
                : own.roles(table -> table).stream()
                        .filter(each -> each.isStored() && each.name().startsWith(SchemaHistory.REQUEST))
                        .anyMatch(each ->
                                roles.stream().noneMatch(old -> old.name().equals(each.name())));
    }
}
