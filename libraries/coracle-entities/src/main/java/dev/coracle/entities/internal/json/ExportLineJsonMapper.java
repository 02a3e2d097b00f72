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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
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
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
            .build()
            .setRootValueSeparator("");
    private static final ValueJsonConverter LENIENT = new ValueJsonConverter(false, warning -> {});

    private final Map<String, ValueSchema> ofLeader = new TreeMap<>();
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
                write(ExportLine.CODEC.decode(line.value()), out);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString(StandardCharsets.UTF_8).lines().toList();
    }

    /** Writes one line, with its line break. */
    public void write(ExportLine line, JsonGenerator out) throws IOException {
        var generic = (Map.Entry<?, ?>) Objects.requireNonNull(LINES.values.decode(ExportLine.CODEC.encode(line)));
        SchemaTypeNode type = Objects.requireNonNull(LINES.type.field((String) generic.getKey()))
                .type();
        List<?> components = (List<?>) generic.getValue();
        out.writeStartObject();
        out.writeStringField("kind", kindOf(type.name));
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

    private static String kindOf(String recordName) {
        return Character.toLowerCase(recordName.charAt(0)) + recordName.substring(1);
    }

    /**
     * Converts a JSON object from {@link JsonObjectReader} to an export line. If the object is the file's header, its
     * schemas are used for all later lines.
     *
     * @throws IllegalArgumentException with a message that begins with the name of the invalid field
     */
    public ExportLine read(Map<String, @Nullable Object> object) {
        Object kind = Objects.requireNonNullElse(object.remove("kind"), "state");
        SchemaTypeNode.Field permitted = LINES.type.fields.stream()
                .filter(field -> kindOf(field.name()).equals(kind))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("kind: " + EntityStringValidator.quoted(kind.toString())
                        + " is not known; use state, row or timer, or a newer release"));
        if (kind.equals("header") && !String.valueOf(object.get("version")).equals("" + ExportLine.Header.VERSION)) {
            throw new IllegalArgumentException("version: " + object.get("version") + " must be "
                    + ExportLine.Header.VERSION + "; import the file with the release that exported it");
        }
        Map<String, @Nullable Object> unread = new LinkedHashMap<>(object);
        List<@Nullable Object> components = new ArrayList<>();
        for (SchemaTypeNode.Field field : permitted.type().fields) {
            if (field.type().kind.equals("byte[]")) {
                components.add(readValue(field.name(), object));
                unread.remove(field.name() + "Schema");
                unread.remove(field.name() + "Bytes");
            } else if (object.containsKey(field.name())) {
                components.add(LENIENT.read(field.name(), field.type(), object.get(field.name())));
            } else {
                components.add(field.type().defaultValue());
            }
        }
        ValueJsonConverter.requireKnownFields("", permitted.type(), unread);
        ExportLine line = construct(Map.entry(permitted.name(), components));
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
    private byte @Nullable [] readValue(String field, Map<String, @Nullable Object> object) {
        if (object.get(field + "Bytes") != null) {
            if (!field.equals("result") || object.get("commandClass") != null) {
                throw new IllegalArgumentException(
                        field + "Bytes: was stored before level 9, and has no schema. Let the"
                                + " message run or discard it, and export again");
            }
            return bytesOf(field + "Bytes", object);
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
        ValueSchema schema = object.get(field + "Schema") == null
                ? ofFile.get(role)
                : schemaOf(field + "Schema", bytesOf(field + "Schema", object));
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
