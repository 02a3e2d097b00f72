package dev.coracle;

import dev.coracle.effects.Recipient;
import dev.coracle.internal.access.GroupService;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Defines a type of Raft group for a {@link RaftHost}: its state machine, its codecs and related settings. Instances
 * are immutable, so each configuration method returns a new instance.
 *
 * <pre>{@code
 * static final GroupType<Long, Long, Counter> COUNTER =
 *         GroupType.of("counter", group -> new Counter(), Codec.int64(), Codec.int64()).snapshotEntries(10_000);
 * }</pre>
 *
 * <p>An existing group cannot change its type name, and cannot switch between an in-memory state machine and a
 * {@link DiskStateMachine}. To migrate a group to disk, {@linkplain HostClient#restore restore} its backup into a new
 * cluster that declares the group with a disk state machine.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 * @param <S> the type of the state machine
 */
public final class GroupType<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final GroupTypeSettings<C, R, S> type;

    /** The cached result of {@link #clientSchema}. A race is harmless, because all threads compute equal values. */
    private volatile @Nullable ClientSchema clientSchema;

    private GroupType(GroupTypeSettings<C, R, S> type) {
        this.type = type;
    }

    ClientSchema clientSchema() {
        ClientSchema known = clientSchema;
        if (known == null) {
            MemberConfiguration<C, R, S> template = type.template();
            known = ClientSchema.of(
                    template.commands, template.results, SchemaChanges.parseIds(template.acceptCodecShape));
            clientSchema = known;
        }
        return known;
    }

    /**
     * Creates a group type with default settings.
     *
     * @param name the type's name, which must be the same on all hosts and clients: 1 to 100 ASCII letters, digits,
     *     dots, hyphens and underscores, beginning with a letter or digit
     * @param machines creates a state machine for the given group name, each time a replica starts. Its state must be
     *     empty if the group is new. To detect
     *     errors early, a host also calls this function at startup, once for each declared group or set of shards. The
     *     host fails to start if the function throws
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupType<C, R, S> of(
            String name, Function<String, ? extends S> machines, Codec<C> commands, Codec<R> results) {
        Objects.requireNonNull(machines, "machines");
        return create(name, (group, world) -> () -> machines.apply(group), false, commands, results);
    }

    static <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupType<C, R, S> ofService(
            String name,
            Function<World, ? extends GroupService<C, R, S>> services,
            Codec<C> commands,
            Codec<R> results) {
        Objects.requireNonNull(services, "services");
        return GroupType.<C, R, S>create(name, (group, world) -> services.apply(world), true, commands, results);
    }

    private static <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupType<C, R, S> create(
            String name,
            BiFunction<String, World, GroupService<C, R, S>> services,
            boolean isService,
            Codec<C> commands,
            Codec<R> results) {
        return new GroupType<>(new GroupTypeSettings<C, R, S>(
                GroupNames.require("type", name),
                (group, world) -> partsOf(services.apply(group, world)),
                isService,
                new MemberConfiguration<>(
                        Objects.requireNonNull(commands, "commands"), Objects.requireNonNull(results, "results")),
                List.of(),
                isService));
    }

    private static <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupTypeSettings.Parts<C, S> partsOf(
            GroupService<C, R, S> service) {
        Objects.requireNonNull(service, "the group type's factory returned no service");
        S machine = Objects.requireNonNull(service.machine(), "the group type's factory returned no state machine");
        return new GroupTypeSettings.Parts<>(machine, service, service::check);
    }

    /** Returns this type's name, which the hosts record for each group of the type. */
    public String name() {
        return type.name();
    }

    /** Creates an empty state machine for the given group name, without running it on a host. Intended for tests. */
    public S newMachine(String group) {
        return type.parts().apply(group, World.real()).machine();
    }

    /**
     * Returns an address for sending messages to the named group or set of shards of this type. The address captures
     * this type's current {@link #commandVersion} function, so configure that function before calling this method.
     */
    public Recipient<C> recipient(String name) {
        return new Recipient<>(name, name(), type.template().commands, type.template().commandVersion, -1);
    }

    /**
     * Returns a copy of this type with the given number of replicas per group (the replication factor). By default,
     * every host has a replica. The hosts place the replicas automatically, and move them when hosts join or leave.
     *
     * <p>If the number is changed, existing groups adopt it once all hosts are configured with the new number. After a
     * cluster has used this setting, hosts whose Coracle version does not support it cannot join or rejoin.
     *
     * @param value the number of replicas, from 1 to 32 and usually 3. Groups have fewer replicas while there are not
     *     enough hosts
     */
    public GroupType<C, R, S> replicas(int value) {
        if (value < 1 || value > GroupCatalogueState.MAX_HOSTS) {
            throw new IllegalArgumentException(
                    "replicas: " + value + " must be from 1 to " + GroupCatalogueState.MAX_HOSTS);
        }
        MemberConfiguration<C, R, S> changed = type.template().copy();
        changed.replicas = value;
        return with(changed);
    }

    /**
     * Returns a copy of this type with the given cluster kind, which identifies the application that its groups run;
     * see {@link RaftBuilder#kind}. Changing the kind does not affect existing groups.
     */
    public GroupType<C, R, S> kind(ClusterKind value) {
        return with(builder -> builder.kind(value));
    }

    /**
     * Returns a copy of this type that validates commands before they are appended to the log, as described for
     * {@link RaftBuilder#commandCheck}.
     */
    public GroupType<C, R, S> commandCheck(Consumer<? super C> value) {
        return with(builder -> builder.commandCheck(value));
    }

    /**
     * Returns a copy of this type that knows which application version each command needs. The given function maps a
     * command to the lowest {@link RaftHostBuilder#applicationVersion} that can apply it; see
     * {@link RaftBuilder#commandVersion}.
     */
    public GroupType<C, R, S> commandVersion(ToIntFunction<? super C> value) {
        return with(builder -> builder.commandVersion(value));
    }

    /**
     * Returns a copy of this type that enables events, messages and timers (effects) from the given
     * {@link RaftHostBuilder#applicationVersion} on. They stay disabled until all hosts run at least that version; see
     * {@link RaftBuilder#effectsSince}.
     */
    public GroupType<C, R, S> effectsSince(int value) {
        return with(builder -> builder.effectsSince(value));
    }

    /**
     * Returns a copy of this type with a per-group memory limit, in bytes, for pending effects (undelivered events and
     * messages, and timers), as described for {@link RaftBuilder#maxEffectBytes}.
     *
     * <p>By default, all groups on a host share three memory budgets: one for events and messages, one for timers, and
     * one for idempotency keys. Each budget is a quarter of the heap. A single group may use up to a quarter of what
     * the other groups have left free in each budget.
     */
    public GroupType<C, R, S> maxEffectBytes(long value) {
        return with(builder -> builder.maxEffectBytes(value));
    }

    /**
     * Returns a copy of this type that knows which commands add no events, messages or timers. The given predicate must match only
     * commands that never emit events, send messages or schedule timers. A group accepts such commands even when its
     * pending events, messages and timers have reached their memory limit. This also applies to commands that arrive as
     * messages from other groups.
     *
     * @see RaftBuilder#addsNoEffects
     */
    public GroupType<C, R, S> addsNoEffects(Predicate<? super C> value) {
        return with(builder -> builder.addsNoEffects(value));
    }

    /**
     * Returns a copy of this type that retains idempotency keys (request keys) for the given time, as described for
     * {@link RaftBuilder#keepKeys}. The default is the host's {@link RaftHostBuilder#keepKeys}.
     */
    public GroupType<C, R, S> keepKeys(Duration value) {
        return with(builder -> builder.keepKeys(value));
    }

    /**
     * Returns a copy of this type with an observer for requests to its groups. For these groups, hosts and clients use
     * this observer instead of their own {@link RaftHostBuilder#requestObserver}.
     */
    public GroupType<C, R, S> requestObserver(RequestObserver value) {
        return with(builder -> builder.requestObserver(value));
    }

    /**
     * Returns a copy of this type with the given maximum size of an encoded command, in bytes.
     *
     * @see RaftBuilder#maxEntryBytes
     */
    public GroupType<C, R, S> maxEntryBytes(int value) {
        return with(builder -> builder.maxEntryBytes(value));
    }

    /**
     * Returns a copy of this type that takes a snapshot after the given number of log entries, as described for
     * {@link RaftBuilder#snapshotEntries}. By default, a group with an in-memory state machine takes a snapshot after
     * only 5,000 entries, provided that its last snapshot is at least a second old.
     */
    public GroupType<C, R, S> snapshotEntries(long value) {
        return with(builder -> builder.snapshotEntries(value));
    }

    /**
     * Returns a copy of this type that takes a snapshot after the given number of bytes of log entries, as described
     * for {@link RaftBuilder#snapshotBytes}. If this method is not called, the threshold is at most 1/512 of the free
     * disk space, so that the logs of all groups fit on the disk.
     */
    public GroupType<C, R, S> snapshotBytes(long value) {
        return with(builder -> builder.snapshotBytes(value));
    }

    /**
     * Returns a copy of this type with the given maximum time between snapshots.
     *
     * @see RaftBuilder#snapshotInterval
     */
    public GroupType<C, R, S> snapshotInterval(Duration value) {
        return with(builder -> builder.snapshotInterval(value));
    }

    /**
     * Returns a copy of this type that retains the given number of log entries that a snapshot already covers, so that
     * lagging replicas can catch up without a snapshot transfer.
     *
     * @see RaftBuilder#catchUpEntries
     */
    public GroupType<C, R, S> catchUpEntries(int value) {
        return with(builder -> builder.catchUpEntries(value));
    }

    /**
     * Returns a copy of this type that declares the codec of its snapshots, so that incompatible schema changes are
     * detected at startup.
     *
     * @see RaftBuilder#stateCodec
     */
    public GroupType<C, R, S> stateCodec(Codec<?> value) {
        return with(builder -> builder.stateCodec(value));
    }

    /**
     * Returns a copy of this type that declares an additional codec for stored data. At startup, the host checks that
     * the codec's schema is compatible with the stored data, as it does for the {@link #stateCodec}.
     *
     * <p>Declaring such a codec also makes the check stricter: the host remembers fields that were removed from this
     * type's records, and refuses to start if a different field takes the position of a removed one.
     *
     * @param role a stable name for the codec, such as {@code bookings}, which identifies it across versions and in
     *     error messages
     */
    public GroupType<C, R, S> namedCodec(String role, Codec<?> value) {
        MemberConfiguration<C, R, S> changed = type.template().copy();
        Map<String, Codec<?>> all = new HashMap<>(changed.namedCodecs);
        all.put("the " + role, value);
        changed.namedCodecs = Map.copyOf(all);
        return with(changed);
    }

    /**
     * Returns a copy of this type that allows a host or a client to run although the types serialized by {@link Codec#records}
     * have changed incompatibly. The argument is the ID from the error message. No data is converted.
     *
     * @see RaftBuilder#acceptCodecShape
     */
    public GroupType<C, R, S> acceptCodecShape(String shapeId) {
        return with(builder -> builder.acceptCodecShape(shapeId));
    }

    /**
     * Returns a copy of this type with a formatter that prints commands in debug logs.
     *
     * @see RaftBuilder#formatter
     */
    public GroupType<C, R, S> formatter(EntryFormatter<C> value) {
        return with(builder -> builder.formatter(value));
    }

    /**
     * Returns a copy of this type with a formatter that prints the state in debug logs.
     *
     * @see RaftBuilder#snapshotFormatter
     */
    public GroupType<C, R, S> snapshotFormatter(Function<? super S, String> value) {
        return with(builder -> builder.snapshotFormatter(value));
    }

    /**
     * Returns a copy of this type that adds a listener to each replica, as described for {@link RaftBuilder#listener}.
     * Call this method repeatedly to add several listeners.
     *
     * @param listeners creates a listener for the given group name, each time a replica starts
     */
    public GroupType<C, R, S> listener(Function<String, ? extends RaftListener> listeners) {
        List<Function<String, ? extends RaftListener>> all = Stream.concat(
                        type.listeners().stream(), Stream.of(Objects.requireNonNull(listeners, "listeners")))
                .toList();
        return new GroupType<>(new GroupTypeSettings<>(
                name(), type.parts(), type.isService(), type.template(), all, type.ownApplier()));
    }

    /**
     * Returns a copy of this type that specifies whether each replica applies commands on a dedicated thread. By
     * default, a host's groups share a thread pool, so a slow state machine can delay other groups. Enable this option
     * for the few groups that others depend on, such as a group that manages locks.
     */
    public GroupType<C, R, S> ownApplier(boolean value) {
        return new GroupType<>(new GroupTypeSettings<>(
                name(), type.parts(), type.isService(), type.template(), type.listeners(), value));
    }

    private GroupType<C, R, S> with(Consumer<RaftBuilder<C, R, S>> change) {
        MemberConfiguration<C, R, S> changed = type.template().copy();
        change.accept(new RaftBuilder<>(changed));
        return with(changed);
    }

    private GroupType<C, R, S> with(MemberConfiguration<C, R, S> changed) {
        return new GroupType<>(new GroupTypeSettings<>(
                name(), type.parts(), type.isService(), changed, type.listeners(), type.ownApplier()));
    }

    GroupTypeSettings<C, R, S> settings() {
        return type;
    }

    @Override
    public String toString() {
        return name();
    }
}
