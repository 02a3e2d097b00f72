package dev.coracle.entities.schemas;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.schemas.RandomVersion.Change;
import dev.coracle.entities.schemas.RandomVersion.Field;
import dev.coracle.entities.schemas.RandomVersion.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/** A {@link RandomVersion} together with the declarations that the guide asks for. */
@SuppressWarnings("unchecked") // The generated classes are known only at run time.
final class Release {
    static final String TYPE = "accounts";
    static final Duration KEY_TIME = Duration.ofSeconds(15);

    final RandomVersion version;

    /** The number of the oldest version whose values the declarations cover. */
    final int oldest;

    final Table<Long, Object> table;

    /** Whether a declaration was left out, although shards must notice that it is missing. */
    boolean lacksDeclaration;

    EntityType<Object> type;

    private final List<RandomVersion> versions;
    private final Role undeclared;

    /** Creates a release that does not declare the latest change of the record {@code undeclared}, unless that is null. */
    Release(List<RandomVersion> versions, int number, int oldest, Role undeclared) {
        this.versions = versions;
        this.oldest = oldest;
        this.undeclared = undeclared;
        version = versions.get(number);
        table = (Table<Long, Object>) (Table<?, ?>) Table.of(version.table, Long.class, version.classOf(Role.ROW));
        type = (EntityType<Object>)
                (EntityType<?>) EntityType.of(TYPE, version.classOf(Role.STATE), version.load("Request"))
                        .keepKeys(KEY_TIME)
                        .tables(table);
        if (version.hasSecondTable) {
            type = type.tables(Table.of("second", Long.class, String.class));
        }
        for (Role role : Role.values()) {
            declareFields(role, number);
        }
        for (int next = oldest + 1; next <= number; next++) {
            declareNames(versions.get(next - 1), versions.get(next));
        }
    }

    private void declare(Role role, boolean isLatest, UnaryOperator<EntityType<Object>> declaration) {
        if (role == undeclared && isLatest) {
            lacksDeclaration = true;
        } else {
            type = declaration.apply(type);
        }
    }

    private void declareNames(RandomVersion before, RandomVersion after) {
        boolean isLatest = after.equals(version);
        if (!before.command.equals(after.command)) {
            declare(Role.COMMAND, isLatest, all -> all.renamedClass(version.classOf(Role.COMMAND), before.command));
        }
        if (!before.table.equals(after.table)) {
            declare(Role.ROW, isLatest, all -> all.renamedTable(table, before.table));
        }
        if (before.hasSecondTable != after.hasSecondTable) {
            declare(Role.ROW, isLatest, all -> all.droppedTable("second"));
        }
        if (after.changes.get(Role.ROW) == Change.RENAME_CONSTANT) {
            Field former = before.constants.get(0);
            Enum<?> constant = (Enum<?>) RecordValues.constant(version, former.id());
            declare(Role.ROW, isLatest, all -> all.renamedConstant(constant, former.name()));
        }
    }

    /** Declares the former fields of one version's record, back to the previous migration, and then that migration. */
    private void declareFields(Role role, int number) {
        RandomVersion target = versions.get(number);
        Class<? extends Record> current = target.classOf(role);
        Set<String> known =
                new HashSet<>(target.fields.get(role).stream().map(Field::name).toList());
        for (int next = number; next > oldest; next--) {
            RandomVersion before = versions.get(next - 1);
            // Only a warning tells about a missing declaration of a result, or of a field that has kept its position.
            boolean isLatest = next == version.number && role != Role.RESULT;
            if (versions.get(next).changes.get(role) == Change.MIGRATE) {
                List<Field> added = new ArrayList<>(versions.get(next).fields.get(role));
                added.removeAll(before.fields.get(role));
                declare(
                        role,
                        isLatest && added.get(0).type() == RandomVersion.Type.TEXT,
                        all -> all.migrate(
                                before.classOf(role),
                                (Class<Object>) (Class<?>) current,
                                old -> RecordValues.build(target, role, RecordValues.parse(before, role, old))));
                declareFields(role, next - 1);
                return;
            }
            for (Field former : before.fields.get(role)) {
                if (known.add(former.name())) {
                    declareField(role, target, former, isLatest);
                }
            }
        }
    }

    private void declareField(Role role, RandomVersion target, Field former, boolean isLatest) {
        for (Field field : target.fields.get(role)) {
            if (field.id() == former.id()) {
                type = type.renamedField(target.classOf(role), former.name(), field.name());
                return;
            }
        }
        long changes = versions.subList(0, version.number + 1).stream()
                .filter(each -> each.changes.containsKey(role))
                .count();
        if (role != Role.RESULT || changes > 1) {
            declare(role, isLatest, all -> all.droppedField(target.classOf(role), former.name()));
        }
    }

    @Override
    public String toString() {
        return "version " + version.number + " with declarations since " + oldest
                + (lacksDeclaration ? ", except for " + undeclared : "");
    }
}
