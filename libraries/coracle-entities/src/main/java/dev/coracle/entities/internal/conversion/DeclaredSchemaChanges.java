package dev.coracle.entities.internal.conversion;

import dev.coracle.Codec;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.internal.foundation.records.GenericTypeValueCodec;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The changes to an entity type's schema that the application has declared, such as renamed or dropped fields.
 * Immutable.
 *
 * @param annotations callbacks that each record one declared change in a {@code SchemaTypeNode}. A callback ignores the
 *     types that its change does not concern
 * @param formerTables maps a table's former name to its current name, or to the empty string if the table is dropped
 * @param formerTasks maps a task type's former name to its current name, or to the empty string if the type is dropped
 * @param reviewed the classes for whose current revision the application has reviewed its functions
 */
public record DeclaredSchemaChanges(
        List<Consumer<SchemaTypeNode>> annotations,
        Map<String, String> formerTables,
        Map<String, String> formerTasks,
        List<Migration> migrations,
        List<Class<?>> reviewed) {
    public static final DeclaredSchemaChanges NONE =
            new DeclaredSchemaChanges(List.of(), Map.of(), Map.of(), List.of(), List.of());

    /**
     * A function that converts the values of a former class.
     *
     * @param table the only table that the function converts, or the empty string
     */
    public record Migration(Class<?> source, Class<?> target, Function<Object, ?> function, String table) {
        public Migration(Class<?> source, Class<?> target, Function<Object, ?> function) {
            this(source, target, function, "");
        }
    }

    /** Declares the former name of a record's field or of an enum constant. */
    public DeclaredSchemaChanges renamedField(Class<?> owner, String formerName, String name) {
        requireFormer(owner, formerName);
        if (!namesOf(owner).contains(name)) {
            throw new IllegalArgumentException(
                    "name: \"" + name + "\" is not in " + owner.getSimpleName() + "; use one of " + namesOf(owner));
        }
        return with(type -> {
            if (describes(type, owner)) {
                type.addFormerName(name, formerName);
            }
        });
    }

    public DeclaredSchemaChanges droppedField(Class<?> owner, String name) {
        if (!owner.isRecord()) {
            throw new IllegalArgumentException(
                    "record: " + owner.getSimpleName() + " must be a record. To remove an enum constant, use migrate");
        }
        requireFormer(owner, name);
        return with(type -> {
            if (describes(type, owner)) {
                type.droppedFields.add(name);
            }
        });
    }

    /** Declares the former simple name of a class that a sealed interface permits. */
    public DeclaredSchemaChanges renamedClass(Class<?> permitted, String formerName) {
        Objects.requireNonNull(formerName, "formerName");
        return with(type -> {
            SchemaTypeNode.Field field =
                    type.kind.equals(SchemaTypeNode.SEALED) ? type.field(permitted.getSimpleName()) : null;
            if (field != null && describes(field.type(), permitted)) {
                if (type.field(formerName) != null) {
                    throw stillInUse(formerName, type.name);
                }
                type.addFormerName(field.name(), formerName);
            }
        });
    }

    /** Declares the former name of a table. If {@code name} is empty, the table is dropped. */
    public DeclaredSchemaChanges formerTable(String formerName, String name) {
        Map<String, String> all = new TreeMap<>(formerTables);
        all.put(formerName, name);
        return new DeclaredSchemaChanges(annotations, all, formerTasks, migrations, reviewed);
    }

    /** Declares the former name of a task type. If {@code name} is empty, the type's tasks are dropped. */
    public DeclaredSchemaChanges formerTask(String formerName, String name) {
        Map<String, String> all = new TreeMap<>(formerTasks);
        all.put(formerName, name);
        return new DeclaredSchemaChanges(annotations, formerTables, all, migrations, reviewed);
    }

    public DeclaredSchemaChanges migration(Migration migration) {
        SchemaTypeNode source = NONE.typeOf(migration.source);
        SchemaTypeNode target = NONE.typeOf(migration.target);
        if (!migration.table.isEmpty() && !(source.isScalar() && target.isScalar())) {
            throw new IllegalArgumentException("migrateTable: " + source.name + " and " + target.name
                    + " must be JDK types; use migrate for your own classes");
        }
        if (target.isRevised()
                && source.canBeRevised()
                && !migration.source.isAnnotationPresent(SchemaRevision.class)) {
            // A later copy that has lost its annotation would pass for the first revision, and convert nothing.
            throw new IllegalArgumentException("migrate: it is not determined which values " + source.name
                    + " describes. Annotate it with the @SchemaRevision that " + target.name
                    + " had before this function, which is 1 if it had none. " + target.name + " needs a higher one");
        }
        if (source.isRevised() && target.canBeRevised() && target.revision <= source.revision) {
            throw new IllegalArgumentException(
                    "migrate: " + source.name + " has revision " + source.revision + ", so " + target.name
                            + " needs a higher one; annotate it with @SchemaRevision(" + (source.revision + 1) + ")");
        }
        if (source.hasSameStructure(target)) {
            throw new IllegalArgumentException(
                    "migrate: " + source.name + " and " + target.name
                            + " have the same fields, so their values cannot be told apart; give the new record a higher @SchemaRevision, or rename the field whose meaning changes");
        }
        for (Migration other : migrations) {
            if (target.isRevised()
                    && !other.target.equals(migration.target)
                    && other.target.getSimpleName().equals(target.name)
                    && NONE.typeOf(other.target).hasSameStructure(target)) {
                throw new IllegalArgumentException("migrate: " + List.of(other.target, migration.target)
                        + " have the same simple name, fields and revision; rename one class");
            }
        }
        return new DeclaredSchemaChanges(
                        annotations, formerTables, formerTasks, append(migrations, migration), reviewed)
                .with(type -> {
                    if (!source.isScalar() && type.name.equals(target.name) && type.hasSameStructure(target)) {
                        type.migratedFrom.add(source.signature());
                        if (type.isRevised()) {
                            // A signature does not tell int from long.
                            type.migratedFrom.add(List.of(ValueMigration.layoutOf(source)));
                        }
                    }
                });
    }

    public DeclaredSchemaChanges reviewedMigrations(Class<?> type, int revision) {
        int current = NONE.typeOf(type).revision;
        if (revision != current) {
            throw new IllegalArgumentException(
                    "reviewedMigrations: " + type.getSimpleName() + " has revision " + current + ", not " + revision
                            + "; review the functions that create or read it, and update or delete this declaration");
        }
        return new DeclaredSchemaChanges(annotations, formerTables, formerTasks, migrations, append(reviewed, type));
    }

    /** Returns the schema of a Java type, with its revisions and the declared schema changes. */
    public SchemaTypeNode typeOf(Type javaType) {
        SchemaTypeNode root = SchemaSerializer.decode(new GenericTypeValueCodec(javaType).shape());
        RevisionAnnotations revisions = new RevisionAnnotations(javaType);
        root.reachableTypes().forEach(type -> type.revision = revisions.revisionOf(type));
        SchemaSerializer.indexesOf(root).keySet().forEach(type -> annotations.forEach(each -> each.accept(type)));
        return root;
    }

    /**
     * Returns the application's functions for converting old values, each with the codecs of its source and target
     * types.
     */
    public List<ValueMigration> resolveMigrations() {
        for (Class<?> type : reviewed) {
            if (migrations.stream().noneMatch(function -> function.target.equals(type))) {
                // The declaration would otherwise hide a forgotten revision of the next function.
                throw new IllegalArgumentException("reviewedMigrations: no function returns " + type.getSimpleName()
                        + "; delete this declaration");
            }
        }
        return resolveMigrationsOf("");
    }

    /** Returns the functions that were declared for one table, and those that take or return an application's class. */
    public List<ValueMigration> resolveMigrationsOf(String table) {
        List<ValueMigration> resolved = migrations.stream()
                .filter(migration -> migration.table.equals(table) || isSharedWith(table, migration))
                .map(migration -> {
                    Codec.Shaped<@Nullable Object> source = new GenericTypeValueCodec(migration.source);
                    Codec.Shaped<@Nullable Object> target = new GenericTypeValueCodec(migration.target);
                    return new ValueMigration(
                            typeOf(migration.source),
                            classNamesOf(migration.source),
                            ValueSchema.of(typeOf(migration.source)),
                            source,
                            ValueSchema.of(typeOf(migration.target)),
                            target,
                            migration.function,
                            reviewed.contains(migration.target));
                })
                .toList();
        resolved.forEach(migration -> inherit(migration.target().type, resolved));
        return resolved;
    }

    /** Declares a class as the only subtype of an interface, because former names are attached to subtypes. */
    private List<String> classNamesOf(Class<?> javaClass) {
        SchemaTypeNode type = NONE.typeOf(javaClass);
        SchemaTypeNode parent = new SchemaTypeNode(SchemaTypeNode.SEALED, "");
        parent.fields.add(new SchemaTypeNode.Field(type.name, type));
        annotations.forEach(each -> each.accept(parent));
        return Stream.concat(Stream.of(type.name), parent.fields.get(0).formerNames().stream())
                .toList();
    }

    private boolean isSharedWith(String table, Migration function) {
        Predicate<Class<?>> isInputOfTable =
                type -> migrations.stream().anyMatch(own -> own.table.equals(table) && own.source.equals(type));
        if (!function.table.isEmpty() || isInputOfTable.test(function.source)) {
            return false;
        }
        SchemaTypeNode source = NONE.typeOf(function.source);
        SchemaTypeNode target = NONE.typeOf(function.target);
        if (!source.isScalar() || !target.isScalar()) {
            return true;
        }
        if (isInputOfTable.test(function.target) && NumberConversion.widens(source, target)) {
            // The values in a backup would be widened instead of converted.
            throw new IllegalArgumentException("migrateTable: it is not determined whether the table " + table
                    + " needs the function from " + source.name + " to " + target.name
                    + "; declare the table's conversion between those types with migrateTable too");
        }
        return false;
    }

    /** Passes a type's renames and drops on to the former classes from which functions lead to that type. */
    private static void inherit(SchemaTypeNode type, List<ValueMigration> migrations) {
        for (ValueMigration migration : migrations) {
            if (migration.produces(type)
                    && migration.input().kind.equals(type.kind)
                    && migration.inheritDeclarations(type)) {
                inherit(migration.input(), migrations);
            }
        }
    }

    private DeclaredSchemaChanges with(Consumer<SchemaTypeNode> annotation) {
        return new DeclaredSchemaChanges(
                append(annotations, annotation), formerTables, formerTasks, migrations, reviewed);
    }

    static boolean describes(SchemaTypeNode type, Class<?> recordOrEnum) {
        return type.name.equals(recordOrEnum.getSimpleName())
                && type.fieldNames().equals(namesOf(recordOrEnum));
    }

    private static List<String> namesOf(Class<?> type) {
        if (type.isEnum()) {
            return Stream.of(type.getEnumConstants())
                    .map(constant -> ((Enum<?>) constant).name())
                    .toList();
        }
        if (!type.isRecord()) {
            throw new IllegalArgumentException(type.getSimpleName() + " must be a record or an enum");
        }
        return Stream.of(type.getRecordComponents())
                .map(RecordComponent::getName)
                .toList();
    }

    private static void requireFormer(Class<?> owner, String name) {
        if (namesOf(owner).contains(Objects.requireNonNull(name, "formerName"))) {
            throw stillInUse(name, owner.getSimpleName());
        }
    }

    /** Returns the exception for a name that was declared as renamed or dropped, but is still in use. */
    public static IllegalArgumentException stillInUse(String formerName, String owner) {
        return new IllegalArgumentException("formerName: \"" + formerName + "\" is still in " + owner
                + ". A name can be reused only after `coracle entities migrate`, once its declaration is deleted");
    }

    private static <T> List<T> append(List<T> list, T element) {
        return Stream.concat(list.stream(), Stream.of(element)).toList();
    }
}
