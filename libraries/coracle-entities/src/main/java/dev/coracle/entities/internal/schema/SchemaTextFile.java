package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.SchemaTypeNode.Field;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.node.text.Utf8Text;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text file in an application's source repository that records the schemas of an entity type.
 *
 * <p>Each line has the form {@code name: kind Class}. A top-level line describes a stored value, such as the entity's
 * state. An indented line describes a field of the enclosing line's type. The class is omitted if it equals the kind.
 * An enum constant has only a name. A recursive type is written as {@code name: ^2}, which refers to the type two
 * levels up. {@link SchemaFileHistory} appends the earlier schemas, the declarations and the revisions.
 */
public final class SchemaTextFile {
    private static final String HEADER = "# The stored schemas and declarations of an entity type."
            + " TestEntities.checkSchema updates this file; commit it.\n";

    /** A file with this header may lack the deployed declarations. */
    private static final String FORMER_HEADER =
            "# The stored schemas of an entity type. TestEntities.checkSchema updates this file; commit it.\n";

    private static final Pattern LINE =
            Pattern.compile("((?:  )*)([^\\s:][^:]*)?(?:: (?:\\^([1-9]\\d{0,3})|(\\S+)(?: (\\S+))?))?");
    private static final int MAX_DEPTH = 200;

    private SchemaTextFile() {}

    /**
     * Compares a version with the file, and returns the undeclared changes. If there are none, writes the version's
     * schemas to the file.
     */
    public static List<String> checkAndUpdate(SchemaVersion version, Path file) throws IOException {
        RecordedSchemas recorded = RecordedSchemas.empty(version);
        String stored = "";
        if (Files.exists(file)) {
            stored = Utf8Text.decode(file, Files.readAllBytes(file));
            // If a file in the former format describes this version, assume that its declarations are deployed.
            boolean isFormer = stored.contains(FORMER_HEADER.strip());
            if (!isFormer || !fieldLines(stored).equals(fieldLines(print(version)))) {
                recorded = parse(version, stored, file);
            }
            try {
                recorded = SchemaFileHistory.parse(stored, recorded);
            } catch (RuntimeException e) {
                throw corrupt(file, "a recorded schema is invalid (" + e.getMessage() + ")");
            }
            SchemaChangeCheck check = new SchemaChangeCheck(recorded);
            List<String> problems = new ArrayList<>(check.newFunctionsWithoutRevisions());
            if (!problems.isEmpty() && isFormer && !stored.contains("\n" + SchemaFileHistory.CURRENT)) {
                problems.add(
                        0,
                        "The file is from a release that recorded no functions. If the following are already deployed,"
                                + " first run checkSchema with the unchanged entity type, and commit the file.");
            }
            problems.addAll(check.undeclaredChanges());
            if (problems.isEmpty()) {
                problems.addAll(check.changesThatOutdateBackups());
            }
            if (!problems.isEmpty()) {
                if (stored.contains("\n" + SchemaFileHistory.EARLIER)) {
                    problems.add(SchemaFileHistory.RETIREMENT_ADVICE);
                }
                return problems;
            }
        }
        String text = print(version) + SchemaFileHistory.print(recorded.withOwnVersion(true));
        if (stored.lines().toList().equals(text.lines().toList())) {
            return List.of();
        }
        Files.createDirectories(file.toAbsolutePath().resolve("..").normalize());
        Files.writeString(file, text);
        return List.of();
    }

    private static List<String> fieldLines(String text) {
        return text.lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    private static String print(SchemaVersion version) {
        StringBuilder text = new StringBuilder(HEADER);
        version.roles(name -> name).stream()
                .filter(SchemaVersion.Role::isStored)
                .forEach(role -> text.append(print(role.name(), role.schema().type)));
        return text.toString();
    }

    private static String print(String role, SchemaTypeNode type) {
        StringBuilder text = new StringBuilder();
        print(role, type, new ArrayList<>(), text);
        return text.toString();
    }

    private static void print(String name, SchemaTypeNode type, List<SchemaTypeNode> parents, StringBuilder text) {
        text.append("  ".repeat(parents.size())).append(name);
        if (parents.contains(type)) {
            boolean isConstant = type.kind.equals(SchemaTypeNode.ENUM);
            text.append(isConstant ? "" : ": ^" + (parents.size() - parents.indexOf(type)))
                    .append('\n');
            return;
        }
        text.append(": ")
                .append(type.kind)
                .append(type.name.isEmpty() || type.name.equals(type.kind) ? "" : " " + type.name)
                .append(type.isRevised() ? "@" + type.revision() : "")
                .append('\n');
        parents.add(type);
        type.fields.forEach(field -> print(field.name(), field.type(), parents, text));
        parents.remove(type);
    }

    private static RecordedSchemas parse(SchemaVersion version, String text, Path file) {
        SchemaTypeNode roles = new SchemaTypeNode("", "");
        List<SchemaTypeNode> parents = new ArrayList<>(List.of(roles));
        List<String> lines = text.lines().map(String::stripTrailing).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (!lines.get(i).isEmpty() && !lines.get(i).startsWith("#") && !addLine(lines.get(i), parents)) {
                throw corrupt(file, "line " + (i + 1) + " is not a valid field");
            }
        }
        List<SchemaHistory.Entry> entries = new ArrayList<>();
        Map<Long, ValueSchema> schemas = new HashMap<>();
        Map<String, String> tables = new HashMap<>();
        for (Field role : roles.fields) {
            ValueSchema schema;
            try {
                schema = ValueSchema.decode(ValueSchema.of(role.type()).bytes);
            } catch (IllegalArgumentException e) {
                throw corrupt(file, "the " + role.name() + " is invalid (" + e.getMessage() + ")");
            }
            // The text does not determine a schema's ID, since it repeats shared types. An unchanged role keeps its ID.
            for (SchemaVersion.Role own : version.roles(name -> name)) {
                if (print(own.name(), own.schema().type).equals(print(role.name(), role.type()))) {
                    schema = own.schema().withoutDeclarations();
                }
            }
            schemas.put(schema.id, schema);
            entries.add(new SchemaHistory.Entry(role.name(), schema.id, false, true));
            String table = RecordedSchemas.tableOf(role.name());
            if (table != null) {
                tables.put(table, table);
            }
        }
        if (roles.field(SchemaHistory.STATE) == null) {
            throw corrupt(file, "the state is missing");
        }
        return new RecordedSchemas(version, new SchemaHistory(0, true, entries, List.of(), List.of(), tables), schemas);
    }

    /**
     * Parses a line as a field, and adds that field to its enclosing type in {@code parents}. Returns false if the line
     * is invalid.
     */
    private static boolean addLine(String line, List<SchemaTypeNode> parents) {
        Matcher parts = LINE.matcher(line);
        if (line.length() > 4 * MAX_DEPTH || !parts.matches()) {
            return false;
        }
        int depth = parts.group(1).length() / 2;
        int up = parts.group(3) == null ? 1 : Integer.parseInt(parts.group(3));
        if (depth >= parents.size() || (parts.group(4) == null && up > depth)) {
            return false;
        }
        parents.subList(depth + 1, parents.size()).clear();
        SchemaTypeNode type = parts.group(4) == null
                ? parents.get(depth + 1 - up)
                : new SchemaTypeNode(parts.group(4), parts.group(parts.group(5) == null ? 4 : 5));
        parents.get(depth).fields.add(new Field(parts.group(2) == null ? "" : parts.group(2), type));
        if (parts.group(4) != null) {
            parents.add(type);
        }
        return true;
    }

    private static IllegalArgumentException corrupt(Path file, String reason) {
        return new IllegalArgumentException("file: in " + file + ", " + reason + ". Restore it from version control");
    }
}
