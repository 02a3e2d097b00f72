package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.SchemaSerializer;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.conversion.ValueType;
import dev.coracle.entities.internal.conversion.ValueType.Field;
import dev.coracle.entities.internal.format.SchemaHistory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The schemas in a {@code shape} file that a release before level 9 wrote. They describe that release's untagged values.
 *
 * @param roles the type of each role, with the role's name in the {@link SchemaHistory}
 */
record LegacySchemaFile(List<Field> roles) {
    /** The prefix that distinguishes the codecs of an entity type from the framework's codecs. */
    private static final String PREFIX = "the ";

    /** Parses a file. Throws an {@code IllegalArgumentException} if the file is corrupt. */
    static LegacySchemaFile parse(byte[] bytes) {
        List<Field> roles = new ArrayList<>();
        for (Field root : SchemaSerializer.decodeRoots(bytes)) {
            if (root.name().equals(PREFIX + "request")) {
                for (Field request : root.type().fields) {
                    ValueType single = root.type().permitting(new Field(request.name(), request.type()));
                    roles.add(
                            new Field(SchemaHistory.REQUEST + request.name(), single, List.of(), request.isRemoved()));
                }
            } else if (root.name().matches(PREFIX + "(state|(result|row|key) of .+)")) {
                roles.add(new Field(root.name().substring(PREFIX.length()), root.type(), List.of(), root.isRemoved()));
            }
        }
        return new LegacySchemaFile(roles);
    }

    /** Returns true if the application last ran on the earlier release with the types of the given version. */
    boolean describes(SchemaVersion version) {
        Map<String, ValueType> present =
                roles.stream().filter(role -> !role.isRemoved()).collect(Collectors.toMap(Field::name, Field::type));
        List<SchemaVersion.Role> own = version.roles(name -> name);
        return own.size() == present.size()
                && own.stream().allMatch(role -> {
                    ValueType type = present.get(role.name());
                    return type != null && type.hasSameStructure(role.schema().type);
                });
    }

    /** Returns the history of a shard whose values all have these schemas. */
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
     * Returns false for the role of a query or its result. The file does not tell commands from queries. A class that the
     * application has removed counts as a command only if a command was added, because that may be an undeclared rename.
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
