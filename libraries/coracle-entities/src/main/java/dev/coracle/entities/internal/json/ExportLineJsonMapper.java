package dev.coracle.entities.internal.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import dev.coracle.entities.internal.conversion.DeclaredSchemaChanges;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.ExportLine;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardRowPage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Converts between {@link ExportLine}s and JSON objects. Each object has a {@code kind} field, and one field for each
 * non-null component of the line.
 *
 * <p>An application value, such as a state or a table row, normally has the schema that the export file declares for
 * that kind of value. A sibling field whose name ends in {@code Schema} overrides that schema. A value whose schema is
 * unknown is written in Base64, in a field whose name ends in {@code Bytes}.
 */
public final class ExportLineJsonMapper {
    private static final ValueSchema LINES = ValueSchema.of(DeclaredSchemaChanges.NONE.typeOf(ExportLine.class));
    private static final List<String> VERSIONS =
            List.of("" + ExportLine.Header.WITHOUT_CAUSES, "" + ExportLine.Header.WITH_CAUSES);
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
            .build()
            .setRootValueSeparator("");
    private static final ValueJsonConverter LENIENT = new ValueJsonConverter(false, warning -> {});

    /**
     * One of the records of {@link ExportLine}.
     *
     * @param name the value of the field {@code kind}
     * @param values the names of the components that hold an application's value, and their sibling fields
     */
    private record LineKind(String name, SchemaTypeNode type, Map<String, Siblings> values) {
        static LineKind of(SchemaTypeNode.Field record) {
            return new LineKind(
                    Character.toLowerCase(record.name().charAt(0))
                            + record.name().substring(1),
                    record.type(),
                    record.type().fields.stream()
                            .filter(field -> field.type().kind.equals("byte[]"))
                            .map(SchemaTypeNode.Field::name)
                            .collect(Collectors.toMap(
                                    name -> name, name -> new Siblings(name + "Schema", name + "Bytes"))));
        }
    }

    private record Siblings(String schema, String bytes) {}

    private static final Map<String, LineKind> KINDS_BY_RECORD =
            LINES.type.fields.stream().collect(Collectors.toMap(SchemaTypeNode.Field::name, LineKind::of));
    private static final Map<String, LineKind> KINDS =
            KINDS_BY_RECORD.values().stream().collect(Collectors.toMap(LineKind::name, kind -> kind));

    private final Map<String, ValueSchema> ofLeader = new HashMap<>();
    private final Map<String, ValueSchema> ofFile = new TreeMap<>();
    private final Map<Long, ValueSchema> byId = new HashMap<>();
    private final Set<String> warnings = new LinkedHashSet<>();
    private ValueJsonConverter values = new ValueJsonConverter(true, warnings::add);

    /** Creates a mapper between entities' binary values and the JSON lines of an export file.
     *
     * @param schemas the cluster's current schemas of the entity type. They also apply to an imported file that does
     *     not list its own schemas
     */
    public ExportLineJsonMapper(Map<String, byte[]> schemas) {
        schemas.forEach((role, bytes) -> ofLeader.put(role, schemaOf(bytes)));
        ofLeader.values().forEach(schema -> byId.put(schema.id, schema));
        ofFile.putAll(ofLeader);
    }

    /** Returns the distinct warnings about the lines read so far, oldest first. An export has none. */
    public Set<String> warnings() {
        return warnings;
    }

    /** Returns a generator that writes UTF-8, and does not close the stream. */
    public static JsonGenerator newGenerator(OutputStream out) throws IOException {
        return JSON.createGenerator(out);
    }

    /** Converts binary export lines to JSON strings. */
    public List<String> toStrings(List<ShardRowPage.Item> lines) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator out = newGenerator(text)) {
            for (ShardRowPage.Item line : lines) {
                write(line.value(), out);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString(StandardCharsets.UTF_8).lines().toList();
    }

    /** Writes one line, with its line break. */
    public void write(ExportLine line, JsonGenerator out) throws IOException {
        write(ExportLine.CODEC.encode(line), out);
    }

    /** Writes an encoded line, with its line break, and returns the line's kind. */
    public String write(byte[] line, JsonGenerator out) throws IOException {
        var generic = (Map.Entry<?, ?>) Objects.requireNonNull(LINES.values.decode(line));
        LineKind kind = Objects.requireNonNull(KINDS_BY_RECORD.get(generic.getKey()));
        SchemaTypeNode type = kind.type;
        List<?> components = (List<?>) generic.getValue();
        out.writeStartObject();
        out.writeStringField("kind", kind.name);
        for (int i = 0; i < components.size(); i++) {
            SchemaTypeNode.Field field = type.fields.get(i);
            if (components.get(i) instanceof byte[] value) {
                writeValue(
                        field.name(),
                        new SchemaTaggedValue(value),
                        name -> components.get(type.fieldNames().indexOf(name)),
                        out);
            } else if (components.get(i) != null) {
                out.writeFieldName(field.name());
                ValueJsonConverter.write(field.type(), components.get(i), out);
            }
        }
        out.writeEndObject();
        out.writeRaw('\n');
        return kind.name;
    }

    private void writeValue(
            String field, SchemaTaggedValue tagged, Function<String, @Nullable Object> siblings, JsonGenerator out)
            throws IOException {
        if (!tagged.isTagged()) {
            out.writeBinaryField(field + "Bytes", tagged.bytes());
            return;
        }
        ValueSchema schema =
                tagged.isInline() ? ValueSchema.of(tagged) : Objects.requireNonNull(byId.get(tagged.schemaId()));
        Object value = schema.values.decode(tagged.value());
        out.writeFieldName(field);
        ValueJsonConverter.write(schema.type, value, out);
        ValueSchema usual =
                ofFile.get(roleOf(field, siblings, value instanceof Map.Entry<?, ?> named ? named.getKey() : ""));
        if (usual == null || usual.id != schema.id) {
            out.writeBinaryField(field + "Schema", schema.bytes);
        }
    }

    /**
     * Returns the name under which a field's schema is recorded, such as "row of TABLE". {@code className} is the
     * value's class if the value is a command.
     */
    private static String roleOf(String field, Function<String, @Nullable Object> siblings, Object className) {
        return switch (field) {
            case "state" -> SchemaHistory.STATE;
            case "rowKey" -> SchemaHistory.KEY + siblings.apply("table");
            case "value" -> SchemaHistory.ROW + siblings.apply("table");
            case "input" -> SchemaHistory.TASK + siblings.apply("taskType");
            case "result" -> SchemaHistory.RESULT + siblings.apply("commandClass");
            default -> SchemaHistory.REQUEST + className;
        };
    }

    /**
     * Converts a JSON object from {@link JsonObjectReader} to an export line. If the object is the file's header, its
     * schemas are used for all later lines.
     *
     * @throws IllegalArgumentException with a message that begins with the name of the invalid field
     */
    public ExportLine read(Map<String, @Nullable Object> object) {
        Object name = Objects.requireNonNullElse(object.remove("kind"), "state");
        LineKind kind = KINDS.get(name);
        if (kind == null) {
            throw new IllegalArgumentException("kind: " + EntityStringValidator.quoted(name.toString())
                    + " is not known; use state, row or timer, or a newer release");
        }
        if (name.equals("header") && !VERSIONS.contains(String.valueOf(object.get("version")))) {
            throw new IllegalArgumentException("version: " + object.get("version") + " must be "
                    + String.join(" or ", VERSIONS) + "; import the file with the release that exported it");
        }
        List<@Nullable Object> components = new ArrayList<>();
        for (SchemaTypeNode.Field field : kind.type.fields) {
            Siblings siblings = kind.values.get(field.name());
            if (siblings != null) {
                components.add(readValue(field.name(), siblings, object));
                object.remove(siblings.schema);
                object.remove(siblings.bytes);
            } else if (object.containsKey(field.name())) {
                components.add(LENIENT.read(field.name(), field.type(), object.get(field.name())));
            } else {
                components.add(field.type().defaultValue());
            }
        }
        ValueJsonConverter.requireKnownFields("", kind.type, object);
        ExportLine line = construct(Map.entry(kind.type.name, components));
        if (line instanceof ExportLine.Header header) {
            header.schemas().forEach((role, bytes) -> ofFile.put(role, schemaOf("schemas", bytes)));
            values = LENIENT;
        } else if (line instanceof ExportLine.Item item) {
            EntityStringValidator.entityKey(Objects.requireNonNullElse(item.key(), ""));
        }
        return line instanceof ExportLine.IdempotencyKey outcome ? withCommandSchema(outcome) : line;
    }

    /**
     * Creates a line from its components. If the line's constructor rejects them, throws an exception with the
     * constructor's own message.
     */
    private static ExportLine construct(Object generic) {
        try {
            return ExportLine.CODEC.decode(LINES.values.encode(generic));
        } catch (IllegalArgumentException e) {
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            throw new IllegalArgumentException(cause.getMessage(), e);
        }
    }

    @SuppressWarnings("NullAway") // NullAway cannot tell that the codec accepts null.
    private byte @Nullable [] readValue(String field, Siblings siblings, Map<String, @Nullable Object> object) {
        if (object.get(siblings.bytes) != null) {
            if (!field.equals("result") || object.get("commandClass") != null) {
                throw new IllegalArgumentException(
                        field + "Bytes: was stored before level 9, and has no schema. Let the"
                                + " message run or discard it, and export again");
            }
            return bytesOf(siblings.bytes, object);
        } else if (!object.containsKey(field)) {
            return null;
        }
        Object json = object.get(field);
        String role = roleOf(
                field,
                object::get,
                json instanceof Map<?, ?> named && !named.isEmpty()
                        ? named.keySet().iterator().next()
                        : "");
        ValueSchema schema = object.get(siblings.schema) == null
                ? ofFile.get(role)
                : schemaOf(siblings.schema, bytesOf(siblings.schema, object));
        if (schema == null) {
            String prefix = role.substring(0, role.indexOf(' ') + 1);
            throw new IllegalArgumentException(
                    field + ": the type has no " + EntityStringValidator.quoted(role) + ", but only "
                            + ofFile.keySet().stream()
                                    .filter(known -> known.startsWith(prefix))
                                    .toList());
        }
        Object value = values.read(field, schema.type, json);
        if (value == null && !field.equals("result")) {
            throw new IllegalArgumentException(field + ": must not be null");
        }
        try {
            byte[] encoded = schema.values.encode(value);
            return isLeaders(role, schema) ? SchemaTaggedValue.byId(schema.id, encoded) : schema.inline(encoded);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(field + ": " + e.getMessage(), e);
        }
    }

    private boolean isLeaders(String role, ValueSchema schema) {
        ValueSchema leaders = ofLeader.get(role);
        return leaders != null && leaders.id == schema.id;
    }

    /**
     * Adds the command's original schema to an imported idempotency key, if the cluster now uses a different schema for
     * that command.
     */
    private ExportLine withCommandSchema(ExportLine.IdempotencyKey item) {
        if (item.commandClass() == null
                && ofFile.entrySet().stream()
                        .filter(role -> role.getKey().startsWith(SchemaHistory.REQUEST)
                                || role.getKey().startsWith(SchemaHistory.RESULT))
                        .anyMatch(role -> !isLeaders(role.getKey(), role.getValue()))) {
            throw new IllegalArgumentException("commandClass: is missing, because the key was stored before level 9."
                    + " Import the file into the version of the application that exported it");
        }
        String role = SchemaHistory.REQUEST + item.commandClass();
        ValueSchema schema = ofFile.get(role);
        return item.commandSchema() != null || schema == null || isLeaders(role, schema)
                ? item
                : new ExportLine.IdempotencyKey(
                        item.key(),
                        item.idempotencyKey(),
                        item.fingerprint(),
                        item.commandClass(),
                        ScalarTextConverter.print(schema.bytes),
                        item.result(),
                        item.refusal());
    }

    private static byte[] bytesOf(String field, Map<String, @Nullable Object> object) {
        try {
            return Base64.getDecoder().decode(String.valueOf(object.get(field)));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(field + ": must be a string in Base64", e);
        }
    }

    private static ValueSchema schemaOf(String field, byte[] bytes) {
        try {
            return schemaOf(bytes);
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(field + ": is damaged; use the file as it was exported", e);
        }
    }

    private static ValueSchema schemaOf(byte[] bytes) {
        return ValueSchema.withId(ValueSchema.hash(bytes), () -> bytes);
    }
}
