package dev.coracle;

import dev.coracle.effects.Recipient;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.TypeSettings;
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
 * What groups of a {@link RaftHost} run: a state machine, its codecs, and the settings that belong to them. Immutable: each
 * setting returns a new type.
 *
 * <pre>{@code
 * static final GroupType<Long, Long, Counter> COUNTER =
 *         GroupType.of("counter", group -> new Counter(), Codec.int64(), Codec.int64()).snapshotEntries(10_000);
 * }</pre>
 *
 * <p>A group keeps the name of its type for good, and whether its machine is a {@link DiskStateMachine}. To move it to the disk,
 * {@linkplain HostClient#restore restore} its backup into a new cluster that declares it so.
 *
 * @param <C> the commands
 * @param <R> the results
 * @param <S> the state machine
 */
public final class GroupType<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final TypeSettings<C, R, S> type;

    private GroupType(TypeSettings<C, R, S> type) {
        this.type = type;
    }

    /**
     * Creates a type with the default settings.
     *
     * @param name 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit; the same on all hosts and clients
     * @param machines gets a group's name and returns a new, empty machine; called for each start of a replica. A
     *     host's start also calls it for the first group of each declaration, and fails if it throws
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupType<C, R, S> of(
            String name, Function<String, ? extends S> machines, Codec<C> commands, Codec<R> results) {
        Objects.requireNonNull(machines, "machines");
        return create(name, (group, world) -> () -> machines.apply(group), false, commands, results);
    }

    /**
     * Creates the type of a library's service, with its {@link #ownApplier}; otherwise as {@link #of}.
     *
     * @param services gets the host's world and returns a new service; called for each start of a replica
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupType<C, R, S> ofService(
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
        return new GroupType<>(new TypeSettings<C, R, S>(
                GroupNames.require("type", name),
                (group, world) -> partsOf(services.apply(group, world)),
                isService,
                new Settings<>(
                        Objects.requireNonNull(commands, "commands"), Objects.requireNonNull(results, "results")),
                List.of(),
                isService));
    }

    private static <C, R extends @Nullable Object, S extends StateMachine<C, R>> TypeSettings.Parts<C, S> partsOf(
            GroupService<C, R, S> service) {
        Objects.requireNonNull(service, "the function of the type returned no service");
        S machine = Objects.requireNonNull(service.machine(), "the function of the type returned no machine");
        return new TypeSettings.Parts<>(machine, service, service::check);
    }

    /** The name that the hosts record for each group of this type. */
    public String name() {
        return type.name();
    }

    /** Creates an empty machine for a group, which no host runs. For tests. */
    public S newMachine(String group) {
        return type.parts().apply(group, World.real()).machine();
    }

    /** The group or the set of shards of this type that has a name, as a recipient of messages. Call it after {@link #commandVersion}. */
    public Recipient<C> recipient(String name) {
        return new Recipient<>(name, name(), type.template().commands, type.template().commandVersion, -1);
    }

    /**
     * How many hosts have a replica of each group. By default all have one. The hosts choose the places, and move replicas when
     * hosts come and go. Groups that exist take a new number once all hosts have it. From the first use on, hosts of versions
     * without this setting cannot join or return.
     *
     * @param value 1 to 32, usually 3. Groups have fewer while there are fewer hosts
     */
    public GroupType<C, R, S> replicas(int value) {
        if (value < 1 || value > CatalogueState.MAX_HOSTS) {
            throw new IllegalArgumentException("replicas: " + value + " must be from 1 to " + CatalogueState.MAX_HOSTS);
        }
        Settings<C, R, S> changed = type.template().copy();
        changed.replicas = value;
        return with(changed);
    }

    /** What the groups run, as {@link RaftBuilder#kind}. A group keeps the kind with which it was first declared. */
    public GroupType<C, R, S> kind(ClusterKind value) {
        return with(builder -> builder.kind(value));
    }

    /** Refuses commands before they enter the log, as {@link RaftBuilder#commandCheck}. */
    public GroupType<C, R, S> commandCheck(Consumer<? super C> value) {
        return with(builder -> builder.commandCheck(value));
    }

    /** Tells which {@link RaftHostBuilder#applicationVersion} a command needs, as {@link RaftBuilder#commandVersion}. */
    public GroupType<C, R, S> commandVersion(ToIntFunction<? super C> value) {
        return with(builder -> builder.commandVersion(value));
    }

    /** Tells which level of Coracle a command needs, as {@link RaftBuilder#commandLevel}. */
    public GroupType<C, R, S> commandLevel(ToIntFunction<? super C> value) {
        return with(builder -> builder.commandLevel(value));
    }

    /** The {@link RaftHostBuilder#applicationVersion} with which effects begin, as {@link RaftBuilder#effectsSince}. */
    public GroupType<C, R, S> effectsSince(int value) {
        return with(builder -> builder.effectsSince(value));
    }

    /**
     * The limit on each group's effects, as {@link RaftBuilder#maxEffectBytes}. By default all groups of a host share a quarter of
     * its heap for events and messages, another for timers, and a third one for keys. One group gets a quarter of what the others
     * leave of each.
     */
    public GroupType<C, R, S> maxEffectBytes(long value) {
        return with(builder -> builder.maxEffectBytes(value));
    }

    /** Tells which commands a full group still takes, also as messages; see {@link RaftBuilder#addsNoEffects}. */
    public GroupType<C, R, S> addsNoEffects(Predicate<? super C> value) {
        return with(builder -> builder.addsNoEffects(value));
    }

    /** How long a key is kept, as {@link RaftBuilder#keepKeys}. The default is {@link RaftHostBuilder#keepKeys}. */
    public GroupType<C, R, S> keepKeys(Duration value) {
        return with(builder -> builder.keepKeys(value));
    }

    /** Hears of the requests to these groups, in place of the {@link RaftHostBuilder#requestObserver} of a host or client. */
    public GroupType<C, R, S> requestObserver(RequestObserver value) {
        return with(builder -> builder.requestObserver(value));
    }

    /** How large a command may be, as {@link RaftBuilder#maxEntryBytes}. */
    public GroupType<C, R, S> maxEntryBytes(int value) {
        return with(builder -> builder.maxEntryBytes(value));
    }

    /**
     * After how many entries a snapshot is taken, as {@link RaftBuilder#snapshotEntries}. For a state on the heap, the default
     * falls to 5,000 once the last snapshot is a second old.
     */
    public GroupType<C, R, S> snapshotEntries(long value) {
        return with(builder -> builder.snapshotEntries(value));
    }

    /**
     * After how many bytes of entries a snapshot is taken, as {@link RaftBuilder#snapshotBytes}. The default falls to 1/512 of
     * the disk's free space if that is less, so that the logs of all groups fit.
     */
    public GroupType<C, R, S> snapshotBytes(long value) {
        return with(builder -> builder.snapshotBytes(value));
    }

    /** How long after a snapshot the next one is taken, as {@link RaftBuilder#snapshotInterval}. */
    public GroupType<C, R, S> snapshotInterval(Duration value) {
        return with(builder -> builder.snapshotInterval(value));
    }

    /** How many entries before a snapshot are kept, as {@link RaftBuilder#catchUpEntries}. */
    public GroupType<C, R, S> catchUpEntries(int value) {
        return with(builder -> builder.catchUpEntries(value));
    }

    /** Names the codec of the snapshots, as {@link RaftBuilder#stateCodec}. */
    public GroupType<C, R, S> stateCodec(Codec<?> value) {
        return with(builder -> builder.stateCodec(value));
    }

    /**
     * Names a further codec whose bytes the groups keep, so that its types are checked at a start like those of the {@link #stateCodec}.
     *
     * <p>A type with such codecs also remembers what was removed from its records, and refuses anything else in that place.
     *
     * @param role identifies it in later versions and in errors, such as {@code bookings}
     */
    public GroupType<C, R, S> namedCodec(String role, Codec<?> value) {
        Settings<C, R, S> changed = type.template().copy();
        Map<String, Codec<?>> all = new HashMap<>(changed.namedCodecs);
        all.put("the " + role, value);
        changed.namedCodecs = Map.copyOf(all);
        return with(changed);
    }

    /** Allows a start after the types of {@link Codec#records} have changed, as {@link RaftBuilder#acceptCodecShape}. */
    public GroupType<C, R, S> acceptCodecShape(String shapeId) {
        return with(builder -> builder.acceptCodecShape(shapeId));
    }

    /** Prints commands in log lines of level debug, as {@link RaftBuilder#formatter}. */
    public GroupType<C, R, S> formatter(EntryFormatter<C> value) {
        return with(builder -> builder.formatter(value));
    }

    /** Prints the state in log lines of level debug, as {@link RaftBuilder#snapshotFormatter}. */
    public GroupType<C, R, S> snapshotFormatter(Function<? super S, String> value) {
        return with(builder -> builder.snapshotFormatter(value));
    }

    /**
     * Adds a listener to each replica, as {@link RaftBuilder#listener}. May be called several times.
     *
     * @param listeners gets a group's name; called for each start of a replica
     */
    public GroupType<C, R, S> listener(Function<String, ? extends RaftListener> listeners) {
        List<Function<String, ? extends RaftListener>> all = Stream.concat(
                        type.listeners().stream(), Stream.of(Objects.requireNonNull(listeners, "listeners")))
                .toList();
        return new GroupType<>(
                new TypeSettings<>(name(), type.parts(), type.isService(), type.template(), all, type.ownApplier()));
    }

    /**
     * Whether each replica applies its commands on a thread of its own, so that it never waits for the machines of other groups.
     * For a few groups on which others depend, such as locks. By default the host's groups share a pool.
     */
    public GroupType<C, R, S> ownApplier(boolean value) {
        return new GroupType<>(
                new TypeSettings<>(name(), type.parts(), type.isService(), type.template(), type.listeners(), value));
    }

    private GroupType<C, R, S> with(Consumer<RaftBuilder<C, R, S>> change) {
        Settings<C, R, S> changed = type.template().copy();
        change.accept(new RaftBuilder<>(changed));
        return with(changed);
    }

    private GroupType<C, R, S> with(Settings<C, R, S> changed) {
        return new GroupType<>(new TypeSettings<>(
                name(), type.parts(), type.isService(), changed, type.listeners(), type.ownApplier()));
    }

    TypeSettings<C, R, S> settings() {
        return type;
    }

    @Override
    public String toString() {
        return name();
    }
}
