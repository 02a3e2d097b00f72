package dev.coracle.internal.foundation.settings;

import dev.coracle.BackupTarget;
import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.EntryFormatter;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.LogStoreFactory;
import dev.coracle.Member;
import dev.coracle.RaftListener;
import dev.coracle.RequestObserver;
import dev.coracle.StateMachine;
import dev.coracle.codec.Dialect;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine;
import dev.coracle.node.StorageObserver;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A member's settings, as collected by {@code RaftBuilder}. They are not modified once the member is running. */
public final class MemberConfiguration<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements Cloneable {
    /** How a process with an empty data directory becomes a member: by bootstrapping a cluster or by joining one. */
    public sealed interface Mode {
        /** Creates a single-member cluster. */
        record Create() implements Mode {}

        /** Joins an existing cluster. */
        record Join(List<String> addresses) implements Mode {}

        /** Bootstraps a cluster whose initial members all start with the same list of IDs and addresses. */
        record Listed(List<Member> members) implements Mode {}

        /**
         * The founders (initial members) bootstrap the cluster together, and any other process with an empty directory
         * joins it.
         *
         * @param addresses the founders' addresses, sorted so that their order in the settings does not matter
         */
        record Founders(List<String> addresses) implements Mode {}
    }

    /**
     * The start timeout, as a multiple of the request timeout. Joining takes several requests, a snapshot, and possibly
     * an election.
     */
    private static final int START_TIMEOUTS = 6;

    /**
     * The maximum entry size with the raft-rs protocol: raftify's message size limit, minus an allowance for the
     * message's other fields.
     */
    private static final int MAX_RAFT_RS_ENTRY_BYTES = (4 << 20) - (64 << 10);

    /**
     * The application's state machine. This field is null in the settings of a group type, because those settings are
     * only a template from which {@link #forReplica} creates each replica's settings.
     */
    public S machine;

    /**
     * The state machine whose {@code apply} method the member calls. This is either {@link #machine} itself, or a
     * wrapper that observes the calls and delegates them to it.
     */
    public StateMachine<C, R> applied;

    public final Codec<C> commands;
    public final Codec<R> results;

    /** The codec of the state machine's snapshots, or null if unknown. */
    public @Nullable Codec<?> stateCodec;

    /**
     * Additional codecs whose schemas are checked for incompatible changes, keyed by a name that describes their
     * purpose. The map is immutable, because copies of the settings share it.
     */
    public Map<String, Codec<?>> namedCodecs = Map.of();

    /** The ID of a codec schema that is accepted despite incompatible changes, or null. */
    public @Nullable String acceptCodecShape;

    /** The objects that other modules have attached to a host's builder, by class. */
    public Map<Class<?>, Object> attachments = Map.of();

    /**
     * The starting value of the counter from which a {@code DecidingStateMachine} generates unique IDs. Chosen at
     * random on each start.
     */
    public UUID firstUniqueId = new UUID(0, 0);

    /** Maps a {@code RaftBuilder} method name to the setting's name in error messages. */
    public UnaryOperator<String> names = UnaryOperator.identity();

    public String raftAddress = "";

    public @Nullable String advertiseAddress;

    public @Nullable Path dataDirectory;

    public boolean inMemory;

    public @Nullable LogStoreFactory logStore;

    public Mode mode = new Mode.Create();

    /** Whether the data directory is deleted when the member stops, so that the member is in effect in memory. */
    public boolean hasTemporaryDirectory;

    /** Why this member refuses joins while it is alone in its cluster, or null. Determined at startup. */
    public @Nullable String joinRefusalWhileAlone;

    /**
     * The wire protocol, native or raft-rs. If null, a joining member adopts its cluster's protocol, and a new cluster
     * uses the native one.
     */
    public @Nullable Dialect dialect;

    public long id;

    /** The ID of the member that this member replaces when it joins, or 0 for none. */
    public long replaces;

    /** Whether this member stays a learner when it joins. */
    public boolean learner;

    /** The level that this process claims. Tests lower it to 10 to stand in for release 10. */
    public int level = CompatibilityVersion.LEVEL;

    /** How long this process must have run its release before its cluster may require that release's level. */
    public Duration rollbackWindow = Duration.ofDays(7);

    /** How long a member must be unreachable before this leader removes it, or null to remove none. */
    public @Nullable Duration removeLostAfter;

    /** The number of live members that must remain after an automatic removal. */
    public int minimumMembers;

    public long priority;

    /** Immutable, so that copies of this configuration can share it. */
    public Map<String, String> attributes = Map.of();

    /** The initial value of {@link #application}. */
    public boolean applicationRunning = true;

    /** Replaced at each start, because a builder can start several processes. */
    public ApplicationState application = new ApplicationState(true);

    public String clusterName = "default";

    /**
     * The kind of application that the member runs; see {@link ApplicationKindCompatibility}. If this value names no
     * application but the data directory records a name, the recorded kind replaces this value at startup.
     */
    public String kind = ApplicationKindCompatibility.APPLICATION;

    /** The name of a hosted replica's group. Empty for a standalone member and for a host's root group. */
    public String group = "";

    /** The name of a hosted replica's group type, or empty for other members. */
    public String type = "";

    /**
     * The {@code GroupService} of a hosted replica, if it has one. Declared as {@code Object} because that type refers
     * to {@code Raft}, on which internal packages must not depend.
     */
    public @Nullable Object service;

    /** Whether a hosted replica's group may have taken the name of a group that was deleted or left out of a restore. */
    public boolean mayHavePredecessor;

    public Duration requestTimeout = Duration.ofSeconds(5);
    public Duration tickInterval = Duration.ofMillis(100);
    public int electionTicks = 10;
    public int heartbeatTicks = 1;

    /**
     * The number of entries between snapshots. 0 selects the node's default, which also takes the log's growth into
     * account.
     */
    public long snapshotEntries;

    public long snapshotBytes = 64 << 20;
    public boolean snapshotBytesGiven;
    public Duration snapshotInterval = Duration.ZERO;

    /** The interval between scheduled backups, or zero for none. */
    public Duration backupEvery = Duration.ZERO;

    public @Nullable Path backupDirectory;
    public @Nullable BackupTarget backupTarget;
    public int backupKeep = 7;

    public int catchUpEntries = 5_000;
    public boolean catchUpEntriesGiven;
    public int applicationVersion;
    public ToIntFunction<? super C> commandVersion = command -> 0;
    public @Nullable ToIntFunction<? super C> commandLevel;
    public int maxSnapshotTransfers = TcpSettings.DEFAULT_MAX_SNAPSHOTS;
    public long snapshotBytesPerSecond = TcpSettings.DEFAULT_SNAPSHOT_BYTES_PER_SECOND;
    public int segmentBytes = 64_000_000;
    public int maxEntryBytes = 1 << 20;

    /** Unless it was set, a standalone member replaces this limit at its start. Hosts also have a shared budget. */
    public long maxPendingBytes = 64 << 20;

    public boolean repeatLostQueries = true;

    /**
     * The memory to reserve for incoming requests, in bytes. This equals {@link #maxPendingBytes} if the application
     * has set that limit explicitly, and is 0 otherwise.
     */
    public long reservedRequestBytes;

    /**
     * The memory limits that the member shares with other groups in its process. They apply in addition to its own
     * limits.
     */
    public GroupResourceBudgets budgets = GroupResourceBudgets.UNSHARED;

    public boolean requireData;

    /**
     * The ID of an unrelated cluster to ignore, or 0 for none. Normally, this member refuses to bootstrap or run its
     * own cluster if another cluster contacts it, expecting to find a member at this address. Connections from the
     * ignored cluster are exempt from that check.
     */
    public long ignoreCluster;

    public List<LogEntryToSkip> skippedEntries = List.of();

    public StorageObserver storageObserver = StorageObserver.NONE;
    public @Nullable RequestObserver requestObserver;

    public List<RaftListener> listeners = new ArrayList<>();

    /** Is told what a founder without data is waiting for. */
    public Consumer<String> bootstrapStatusListener = status -> {};

    public boolean daemonThreads = true;

    /** The executor for the callbacks of futures, or null to use the internal executor. */
    public @Nullable Executor callbackExecutor;

    /** The event publishers, by topic name. Immutable, since copies of the settings share the map. */
    public Map<String, EventPublisherRegistration<?>> publishers = Map.of();

    /**
     * The first application version that uses side effects (events, messages and timers), or 0 if the application has
     * always used them.
     */
    public int effectsSince;

    /**
     * The memory limit for effects, or 0 to use a share of the heap. The limit applies separately to each of three
     * categories: pending events and messages, timers, and idempotency keys.
     */
    public long maxEffectBytes;

    public Predicate<? super C> addsNoEffects = command -> false;

    /** The number of replicas for each group of a type, or 0 for a replica on every host. */
    public int replicas;

    /** The zone in which this host runs, or empty for none. */
    public String zone = "";

    /** The zone in which this host prefers leaders to run, or empty for none. */
    public String leaderZone = "";

    /** The lifetime of idempotency keys. Unless it is given, keys live longer while they take little memory. */
    public Duration keepKeys = Duration.ofMinutes(10);

    public boolean keepKeysGiven;

    /** The application's check that may refuse a command before it is appended to the log. */
    public Consumer<? super C> commandCheck = command -> {};

    /** Whether the application has set a function that {@link #checkCommand} calls. */
    public boolean inspectsCommands;

    public @Nullable EntryFormatter<C> formatter;

    public @Nullable Function<? super S, String> snapshotFormatter;

    public @Nullable TlsCredentials serverCredentials;

    public @Nullable TlsCredentials channelCredentials;

    /** Whether the credentials come from a shared TLS file. */
    public boolean sharesTlsFile;

    public boolean certificateRoles;

    /** Whether the process may listen beyond loopback without mutual TLS. */
    public boolean insecure = Boolean.parseBoolean(System.getenv("CORACLE_INSECURE"));

    public OverriddenBuilderSettingsTracker storeOverrides = OverriddenBuilderSettingsTracker.NONE;

    public MemberConfiguration(S machine, Codec<C> commands, Codec<R> results) {
        this(commands, results);
        setMachine(machine);
    }

    /** Creates the settings of a group type, which has no state machine yet. */
    @SuppressWarnings("NullAway") // The machine field stays null until forReplica() sets it in a copy.
    public MemberConfiguration(Codec<C> commands, Codec<R> results) {
        this.commands = commands;
        this.results = results;
    }

    public void setMachine(S value) {
        machine = value;
        applied = value;
    }

    /**
     * Returns the settings for one replica, by combining this group type's settings with the replica's state machine
     * and the host-wide settings.
     */
    public MemberConfiguration<C, R, S> forReplica(S replicaMachine, MemberConfiguration<?, ?, ?> host) {
        MemberConfiguration<C, R, S> replica = copy();
        replica.setMachine(replicaMachine);
        replica.listeners = new ArrayList<>();
        replica.names = host.names;
        replica.level = host.level;
        replica.insecure = host.insecure;
        replica.application = host.application;
        replica.attributes = host.attributes;
        replica.requestTimeout = host.requestTimeout;
        replica.tickInterval = host.tickInterval;
        replica.electionTicks = host.electionTicks;
        replica.heartbeatTicks = host.heartbeatTicks;
        replica.applicationVersion = host.applicationVersion;
        replica.maxPendingBytes = Math.max(maxPendingBytes, host.maxPendingBytes);
        replica.repeatLostQueries = host.repeatLostQueries;
        replica.storageObserver = host.storageObserver;
        replica.publishers = host.publishers;
        replica.attachments = host.attachments;
        replica.requestObserver = requestObserverOr(host.requestObserver);
        replica.keepKeys = keepKeysGiven ? keepKeys : host.keepKeys;
        replica.keepKeysGiven = keepKeysGiven || host.keepKeysGiven;
        return replica;
    }

    /**
     * Returns this group type's request observer if it has one, and otherwise {@code shared}, the observer of the host
     * or client.
     */
    public @Nullable RequestObserver requestObserverOr(@Nullable RequestObserver shared) {
        return requestObserver == null ? shared : requestObserver;
    }

    /** Returns the name under which a setting appears in error messages. */
    public String name(String setting) {
        return names.apply(setting);
    }

    /** Rejects a setting's value unless the condition holds. */
    public void require(boolean condition, String setting, Object value, String rule) {
        if (!condition) {
            throw new IllegalArgumentException(name(setting) + ": " + value + " " + rule);
        }
    }

    /**
     * Returns the version information that determines which data and peers this member is compatible with. It consists
     * of the data format level, whether the state is on disk, and the application's version.
     */
    public CompatibilityVersion version() {
        return new CompatibilityVersion(level, isOnDisk(), applicationVersion);
    }

    /** Returns whether these are the settings of a host's root group, which manages the cluster of hosts. */
    public boolean isHost() {
        return kind.equals(ApplicationKindCompatibility.HOST);
    }

    public boolean isStore() {
        return kind.equals(ApplicationKindCompatibility.STORE);
    }

    /**
     * Returns whether the application's code applies the log. The rules of the catalogue and the store are Coracle's
     * own, and a deciding state machine runs the application's rules only on the leader.
     */
    public boolean appliesApplicationRules() {
        return !isHost() && !isStore() && deciding() == null;
    }

    /** Returns whether the cluster regards the state as being on disk, which means that its snapshots are checkpoints. */
    public boolean isOnDisk() {
        return usesCheckpoints(applied);
    }

    public static boolean usesCheckpoints(StateMachine<?, ?> machine) {
        return machine instanceof DiskStateMachine && !(machine instanceof InPlaceStateMachine);
    }

    /** Returns whether the state machine keeps its state in a directory that the member provides. */
    public boolean hasWorkingDirectory() {
        return applied instanceof DiskStateMachine;
    }

    /** Returns whether the state machine's commands can have effects (events, timers and messages). */
    public boolean hasEffects() {
        return machine instanceof ActiveStateMachine;
    }

    /**
     * Returns the state machine if it is a {@code DecidingStateMachine}, whose commands only the leader proposes, and
     * null otherwise.
     */
    public @Nullable DecidingStateMachine<C, R> deciding() {
        StateMachine<C, R> own = machine;
        return own instanceof DecidingStateMachine<C, R> deciding ? deciding : null;
    }

    /**
     * Returns the maximum size of a command in the log. It is at least 4 KiB, so that the framework's own small
     * commands always fit.
     */
    public int maxCommandBytes() {
        return Math.max(maxEntryBytes, 4_096);
    }

    /** Returns the maximum total size of the pending requests of this and all other processes. */
    public long maxTotalPendingBytes() {
        return reservedRequestBytes == 0 ? PendingBytesDefault.withReserve(maxPendingBytes) : maxPendingBytes;
    }

    /**
     * Checks that the settings for side effects (events, messages and timers) are consistent with the state machine.
     */
    public void checkEffects() {
        require(
                effectsSince == 0 || hasEffects(),
                "effectsSince",
                effectsSince,
                "needs a state machine that implements ActiveStateMachine");
        require(
                effectsSince <= applicationVersion,
                "effectsSince",
                effectsSince,
                "must not be above " + name("applicationVersion") + " " + applicationVersion);
        require(
                publishers.isEmpty() || hasEffects() || isHost() || !group.isEmpty(),
                "publisher",
                publishers.keySet(),
                "needs a state machine that implements ActiveStateMachine");
        require(
                !hasEffects() || dialect != Dialect.RAFT_RS,
                "dialect",
                Dialect.RAFT_RS,
                "must not be given with an ActiveStateMachine, which needs the native dialect");
    }

    /**
     * Validates a command with the application's {@code commandCheck}. Returns the conditions that must hold before the
     * command may be appended to the log, such as a minimum version.
     */
    public CommandAppendPreconditions checkCommand(C command) {
        commandCheck.accept(command);
        return neededBy(command);
    }

    public CommandAppendPreconditions neededBy(C command) {
        CompatibilityVersion version = CompatibilityVersion.needed(
                command,
                commands,
                commandLevel == null ? 0 : commandLevel.applyAsInt(command),
                commandVersion.applyAsInt(command));
        return CommandAppendPreconditions.of(version, !addsNoEffects.test(command));
    }

    /** Returns a shallow copy of these settings. */
    @SuppressWarnings("unchecked") // The cast is safe, because clone() returns an object of the same type.
    public MemberConfiguration<C, R, S> copy() {
        try {
            return (MemberConfiguration<C, R, S>) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    /** Validates the constraints between settings. */
    public void check() {
        require(!raftAddress.isEmpty(), "raftAddress", "\"\"", "must be given, as host:port");
        AddressValidator.require(name("raftAddress"), raftAddress, 0);
        if (advertiseAddress != null) {
            AddressValidator.require(name("advertiseAddress"), advertiseAddress, 1);
        } else {
            require(
                    !AddressValidator.isWildcard(raftAddress),
                    "raftAddress",
                    raftAddress,
                    "is a wildcard address: set " + name("advertiseAddress")
                            + " to an address that other members can reach");
        }
        if (hasWorkingDirectory()) {
            String rule = "must not be given with a DiskStateMachine, which needs ";
            require(!inMemory, "inMemory", true, rule + name("dataDirectory"));
            require(dialect != Dialect.RAFT_RS, "dialect", Dialect.RAFT_RS, rule + "the native dialect");
        }
        checkEffects();
        if (!backupEvery.isZero()) {
            require(
                    backupDirectory != null || backupTarget != null,
                    "backupEvery",
                    backupEvery,
                    "must be given with " + name("backupDirectory") + " or a BackupTarget");
            require(dialect != Dialect.RAFT_RS, "backupEvery", backupEvery, "needs the native dialect");
        }
        if (!inMemory && dataDirectory == null) {
            throw new IllegalArgumentException(name("dataDirectory") + ": is missing; set it, or set "
                    + name("inMemory") + " for a member that persists nothing");
        }
        if (inMemory) {
            String rule = "must not be given with " + name("inMemory") + ", which persists nothing";
            require(dataDirectory == null, "dataDirectory", String.valueOf(dataDirectory), rule);
            require(logStore == null, "logStore", String.valueOf(logStore), rule);
            require(!requireData, "requireData", true, rule);
        }
        require(
                !certificateRoles || serverCredentials != null,
                "certificateRoles",
                true,
                "must be given with " + name("tls") + ": certificates are only presented over TLS");
        require(
                !certificateRoles || !sharesTlsFile,
                "certificateRoles",
                true,
                "cannot be combined with " + name("tlsFile")
                        + ", because everyone with that file has full access; roles need a certificate authority");
        checkAutomaticRemoval(dialect);
        require(replaces == 0 || mode instanceof Mode.Join, "replaces", replaces, "must be given with " + name("join"));
        require(!learner || mode instanceof Mode.Join, "learner", true, "must be given with " + name("join"));
        if (mode instanceof Mode.Founders) {
            String rule = "must not be given with " + name("founders");
            require(id == 0, "id", id, rule + ", where the cluster assigns the ids");
            require(dialect != Dialect.RAFT_RS, "dialect", Dialect.RAFT_RS, rule + ", which needs the native dialect");
            AddressValidator.require(name("raftAddress"), raftAddress, 1);
        }
        if (dialect == Dialect.RAFT_RS) {
            require(GrpcSupport.INSTALLED.isPresent(), "dialect", dialect, GrpcSupport.NEEDS_MODULE);
            require(
                    maxEntryBytes <= MAX_RAFT_RS_ENTRY_BYTES,
                    "maxEntryBytes",
                    maxEntryBytes,
                    "must be at most " + MAX_RAFT_RS_ENTRY_BYTES
                            + " in a cluster of raft-rs's dialect: raftify nodes reject larger messages");
        }
        require(
                electionTicks > heartbeatTicks && heartbeatTicks > 0,
                "electionTicks",
                electionTicks,
                "must be greater than " + name("heartbeatTicks") + " " + heartbeatTicks + ", which must be positive");
        require(
                maxPendingBytes >= maxEntryBytes + PendingBytesDefault.OVERHEAD_BYTES,
                "maxPendingBytes",
                maxPendingBytes,
                "must be at least " + name("maxEntryBytes") + " " + maxEntryBytes + " plus "
                        + PendingBytesDefault.OVERHEAD_BYTES);
    }

    /** Validates {@link #removeLostAfter}. A joining member learns its cluster's dialect only during startup. */
    public void checkAutomaticRemoval(@Nullable Dialect clusterDialect) {
        if (removeLostAfter != null) {
            Duration shortest = tickInterval.multipliedBy(10L * electionTicks);
            require(
                    removeLostAfter.compareTo(shortest) >= 0 && removeLostAfter.compareTo(Duration.ofDays(365)) <= 0,
                    "removeLostAfter",
                    removeLostAfter,
                    "must be between ten election timeouts (" + shortest + ") and 365 days");
            require(clusterDialect != Dialect.RAFT_RS, "removeLostAfter", removeLostAfter, "needs the native dialect");
        }
    }

    /** Returns whether the start mode lets a removed member join its cluster again. */
    public boolean mayRejoin() {
        return mode instanceof Mode.Join || mode instanceof Mode.Founders;
    }

    /** Returns the configured addresses at which other members may be listening. */
    public List<String> seedAddresses() {
        if (mode instanceof Mode.Join join) {
            return join.addresses();
        }
        if (mode instanceof Mode.Founders founders) {
            return founders.addresses();
        }
        return mode instanceof Mode.Listed listed
                ? listed.members().stream().map(Member::address).toList()
                : List.of();
    }

    /**
     * Returns the configured address at which other members reach this node. If its port is 0, the operating system
     * chooses the actual port later.
     */
    public String ownAddress() {
        return advertiseAddress == null ? raftAddress : advertiseAddress;
    }

    /** Returns the timeout for joining a cluster. */
    public long startTimeoutNanos() {
        return requestTimeout.multipliedBy(START_TIMEOUTS).toNanos();
    }

    /** Returns true if {@link #acceptCodecShape} lists the given schema ID. */
    public boolean acceptsCodecShape(String id) {
        return acceptCodecShape != null && acceptCodecShape.contains(id);
    }

    /**
     * Returns the text that tells an operator how to set {@code acceptCodecShape} to accept the given schema ID. An
     * entity type has separate schema IDs for its stored data and its events, so its suggested value also repeats the
     * IDs that are already accepted.
     */
    public String acceptCodecShapeAdvice(String id) {
        boolean keepsOthers = acceptCodecShape != null && machine instanceof SchemaRecordingStateMachine;
        return name("acceptCodecShape") + " set to " + id + (keepsOthers ? "," + acceptCodecShape : "");
    }
}
