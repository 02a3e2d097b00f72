package dev.coracle.entities;

import dev.coracle.GroupType;
import dev.coracle.RaftHostBuilder;
import dev.coracle.entities.internal.conversion.DeclaredSchemaChanges;
import dev.coracle.entities.internal.local.LeaderCodeWarmUp;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;

/**
 * The definition of a type of entity: its name, state class, commands, queries and tables. Instances are immutable, so
 * each configuration method returns a new instance. Create one with {@link #of}; do not implement this interface.
 *
 * <pre>{@code
 * static final EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class).tables(BOOKINGS);
 *
 * RaftHost host = TYPE.addTo(RaftHost.builder(), 16).raftAddress(address).dataDirectory(path).start();
 * long left = Entities.of(host, TYPE).of("alice").call(new Book(-500)).join();
 * }</pre>
 *
 * <p>The classes of states, rows, commands and results may change between versions of the application. Some changes are
 * converted automatically: adding or reordering fields, widening or boxing a number, wrapping a field in
 * {@code Optional}, removing a result's field, and adding enum constants, subtypes of a sealed interface, commands or
 * tables.
 *
 * <p>You must declare all other changes, with methods such as {@link #renamedField}, {@link #droppedField} and
 * {@link #migrate(Class, Function) migrate}. A host with an undeclared change refuses to start. If its data directory
 * is empty, the host starts but does not become ready. Keep a declaration until {@link EntityAdmin#migrate} reports
 * that it can be deleted.
 *
 * @param <S> the type of the entities' state
 */
public interface EntityType<S> {
    /**
     * Defines an entity type. This method inspects the classes by reflection, so keep the result in a constant.
     *
     * @param name the name of the type and of its shards: 1 to 100 ASCII letters, digits, dots, hyphens and
     *     underscores, beginning with a letter or digit
     * @param state the class of the state, usually a record
     * @param requests a sealed interface that permits all of the type's {@linkplain Command commands} and
     *     {@linkplain Query queries}
     * @throws IllegalArgumentException if a permitted class is neither a command nor a query, or if a class cannot be
     *     serialized
     */
    static <S> EntityType<S> of(String name, Class<S> state, Class<?> requests) {
        return EntitySchema.of(name, state, requests);
    }

    /** Returns the name of this entity type. */
    String name();

    /** Returns the class of the entities' state. */
    Class<S> stateClass();

    /** Returns a copy of this entity type with the given tables added. */
    EntityType<S> tables(Table<?, ?>... tables);

    /**
     * Returns a copy of this entity type with an index that speeds up {@link Entities#where} for the given field. The
     * shards build a new index in the background, and delete an index that is no longer declared.
     *
     * @param field the name of a field of the state, or a path through nested records such as {@code customer.id}
     * @throws IllegalArgumentException if {@code where} does not support the field, if the field already has an index,
     *     or if the type already has 16 indexes
     */
    default EntityType<S> index(String field) {
        return EntitySchema.of(this).withIndex(field);
    }

    /** Returns a copy of this entity type whose commands may {@linkplain Entity#start start} tasks of the given type. */
    default EntityType<S> task(Task<S, ?> task) {
        return EntitySchema.of(this).withTask(task);
    }

    /**
     * Returns a copy of this entity type with the given number of replicas per shard. The default is 3.
     *
     * @see GroupType#replicas
     */
    EntityType<S> replicas(int count);

    /**
     * Returns a copy of this entity type that retains idempotency keys (request keys) for at least the given time. The
     * time must be between one second and 365 days. The default is one day.
     */
    EntityType<S> keepKeys(Duration time);

    /**
     * Returns a copy of this entity type that declares a record's field as renamed. Values that were stored under the
     * former name are read into the renamed field.
     *
     * @param record the record that has the field: the state, a row, a request, a result, or a record nested in one
     * @throws IllegalArgumentException if the record has no field {@code name}, or still has a field {@code formerName}
     */
    default EntityType<S> renamedField(Class<? extends Record> record, String formerName, String name) {
        return EntitySchema.of(this).declare(all -> all.renamedField(record, formerName, name));
    }

    /**
     * Returns a copy of this entity type that declares an enum constant as renamed. The former name is read as the
     * given constant.
     *
     * @throws IllegalArgumentException if the enum still has a constant {@code formerName}
     */
    default EntityType<S> renamedConstant(Enum<?> constant, String formerName) {
        return EntitySchema.of(this)
                .declare(all -> all.renamedField(constant.getDeclaringClass(), formerName, constant.name()));
    }

    /**
     * Returns a copy of this entity type that declares the former simple name of a renamed class. Only commands and
     * other subtypes of a sealed interface need this declaration.
     */
    default EntityType<S> renamedClass(Class<?> permitted, String formerName) {
        return EntitySchema.of(this).declare(all -> all.renamedClass(permitted, formerName));
    }

    /**
     * Returns a copy of this entity type that declares a table as renamed. The table keeps the rows that were stored
     * under its former name. The table must also be listed in {@link #tables}.
     */
    default EntityType<S> renamedTable(Table<?, ?> table, String formerName) {
        return EntitySchema.of(this).declare(all -> all.formerTable(formerName, table.name()));
    }

    /**
     * Returns a copy of this entity type that discards the stored values of a field that was removed from a record.
     *
     * @throws IllegalArgumentException if the record still has the field
     */
    default EntityType<S> droppedField(Class<? extends Record> record, String formerName) {
        return EntitySchema.of(this).declare(all -> all.droppedField(record, formerName));
    }

    /**
     * Returns a copy of this entity type that discards the rows of a table that was removed. The rows use disk space until
     * {@link EntityAdmin#migrate} deletes them.
     */
    default EntityType<S> droppedTable(String formerName) {
        return EntitySchema.of(this).declare(all -> all.formerTable(formerName, ""));
    }

    /**
     * Returns a copy of this entity type that declares a task type as renamed. Pending tasks that were started under
     * the former name run as tasks of the given type. The task type must also be listed with {@link #task}.
     */
    default EntityType<S> renamedTask(Task<S, ?> task, String formerName) {
        return EntitySchema.of(this).declare(all -> all.formerTask(formerName, task.name()));
    }

    /**
     * Returns a copy of this entity type that declares a task type as removed. Pending tasks of the removed type never
     * run, but stay stored until {@link EntityAdmin#migrate} deletes them.
     */
    default EntityType<S> droppedTask(String formerName) {
        return EntitySchema.of(this).declare(all -> all.formerTask(formerName, ""));
    }

    /**
     * Returns a copy of this entity type that uses a function to convert stored states from a former class to the
     * current one. The current class needs a higher {@link SchemaRevision}.
     *
     * <pre>{@code
     * TYPE.migrate(AccountV1.class, old -> new Account(BigDecimal.valueOf(old.cents(), 2)))
     * }</pre>
     *
     * @param former a class with the fields that the state had before. Its name does not matter
     * @see #migrate(Class, Class, Function)
     */
    default <O> EntityType<S> migrate(Class<O> former, Function<? super O, ? extends S> function) {
        return migrate(former, stateClass(), function);
    }

    /**
     * Returns a copy of this entity type that uses a function to convert values from a former class to the current
     * class. The conversion applies wherever the current class occurs in a state, row, request or result.
     *
     * <p>The function runs each time an old value is read, so it must be quick, deterministic and free of side effects.
     * If the function throws, the request that read the value fails, and the value stays unchanged. An older version of
     * the application cannot read a converted value.
     *
     * <p>Annotate both classes with a {@link SchemaRevision}, and give {@code current} the higher one. Otherwise
     * {@link TestEntities#checkSchema} refuses a new function between records or enums, and so does a host whose stored
     * values would skip it.
     *
     * @param former a class with the fields or constants that {@code current} had before. To convert a class that was
     *     removed from a sealed interface, keep that class's simple name, and pass the interface as {@code current}
     * @throws IllegalArgumentException if both classes have the same fields and revision, or if {@code former} has a
     *     revision above 1 that {@code current} does not exceed
     */
    default <O, N> EntityType<S> migrate(Class<O> former, Class<N> current, Function<? super O, ? extends N> function) {
        Objects.requireNonNull(function, "function");
        return EntitySchema.of(this)
                .declare(all -> all.migration(
                        new DeclaredSchemaChanges.Migration(former, current, old -> function.apply(former.cast(old)))));
    }

    /**
     * Returns a copy of this entity type that uses a function to convert the values of one table from one JDK type to
     * another. The rules of {@link #migrate(Class, Class, Function)} apply, but no other table or field is converted.
     *
     * <pre>{@code
     * TYPE.migrateTable(PRICES, Long.class, BigDecimal.class, cents -> BigDecimal.valueOf(cents, 2))
     * }</pre>
     *
     * @param current the table's value type, or the input of the table's next function
     * @throws IllegalArgumentException if the classes are equal, or if one is not a JDK type
     */
    default <O, N> EntityType<S> migrateTable(
            Table<?, ?> table, Class<O> former, Class<N> current, Function<? super O, ? extends N> function) {
        Objects.requireNonNull(function, "function");
        return EntitySchema.of(this)
                .declare(all -> all.migration(new DeclaredSchemaChanges.Migration(
                        former, current, old -> function.apply(former.cast(old)), table.name())));
    }

    /**
     * Returns a copy of this entity type that declares its {@code migrate} functions to be correct for a revision of a
     * class.
     *
     * <p>If a new {@link SchemaRevision} keeps the names or types of a record's fields, an earlier function that creates or reads
     * the record still compiles, although it was written for the former meaning. Coracle rejects such an entity type until
     * you have reviewed those functions and added this declaration. The declaration converts no data.
     * Delete it together with the last function that returns the class.
     *
     * @param revision the revision that {@code type} has now
     * @throws IllegalArgumentException if {@code type} has another revision
     */
    default EntityType<S> reviewedMigrations(Class<?> type, int revision) {
        return EntitySchema.of(this).declare(all -> all.reviewedMigrations(type, revision));
    }

    /**
     * Registers this entity type and its shards with a host builder.
     *
     * @param shards the number of shards, which only an {@linkplain EntityTransfer export and import} can change.
     *     Each shard runs one command at a time
     * @return the given builder
     */
    default RaftHostBuilder addTo(RaftHostBuilder host, int shards) {
        return host.shards(name(), groupType(), shards);
    }

    /**
     * Returns the group type that {@link #addTo} registers for this entity type's shards. Use it to apply further
     * settings, such as {@link GroupType#acceptCodecShape}, and then register the shards yourself under {@link #name}.
     * The first call in a JVM takes longer, because it loads the code that a shard's leader needs.
     */
    default GroupType<?, ?, ?> groupType() {
        LeaderCodeWarmUp.runOnce();
        return ShardGroupTypeFactory.onDisk(this);
    }
}
