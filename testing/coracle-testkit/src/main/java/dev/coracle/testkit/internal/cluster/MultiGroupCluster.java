package dev.coracle.testkit.internal.cluster;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.RaftStatus;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.RaftNode;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CatalogueIdReuseChecker;
import dev.coracle.testkit.internal.check.LogAfterPowerLoss;
import dev.coracle.testkit.internal.check.PoisonCommandSkipper;
import dev.coracle.testkit.internal.check.SharedLogReader;
import dev.coracle.testkit.internal.world.ReplicaStartListener;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster in which each process runs one {@link RaftHost}. As a {@link RaftGroupTracker}, this object represents
 * the root group. Each other group is represented by a {@link HostedGroupTracker}.
 */
public final class MultiGroupCluster extends SimulatedDeployment<byte[], byte[]> {
    /** Matches the paths of replica files, except those of the root group. */
    private static final Pattern REPLICA_FILE = Pattern.compile("/groups/(?!0{16})");

    /**
     * The declaration of one group, or of a set of shards.
     *
     * @param shards the number of shards, or 0 for a single group
     * @param types returns the group type for the process that starts on a host
     */
    private record Declared(String name, int shards, Function<SimulatedMachine, GroupType<?, ?, ?>> types) {}

    private final BiConsumer<SimulatedMachine, RaftHostBuilder> settings;
    private final List<Declared> declared = new ArrayList<>();
    private final List<HostedGroupTracker<?, ?>> groups = new ArrayList<>();
    private final Map<String, HostedGroupTracker<?, ?>> byName = new HashMap<>();
    private final Map<Integer, RaftHostProcess> running = new HashMap<>();
    private final Set<Long> startedIds = new HashSet<>();
    private CatalogueIdReuseChecker catalogueChecker;

    /** The groups that were created at run time rather than declared by the hosts, by cluster ID. */
    private final Map<Long, DynamicGroupChecker> created = new HashMap<>();

    /** A listener that is notified when a replica starts whose group was created at run time. */
    public interface CreatedGroups {
        void onStart(int host, World.Replica replica, StateMachine<?, ?> machine);
    }

    private @Nullable CreatedGroups createdGroups;

    /** Creates a cluster in which no host runs yet. {@code settings} adjusts each host's builder before each start. */
    public MultiGroupCluster(SimulationEnvironment processes, BiConsumer<SimulatedMachine, RaftHostBuilder> settings) {
        super(processes, Codec.bytes(), Codec.bytes());
        this.settings = settings;
        this.catalogueChecker = new CatalogueIdReuseChecker(processes::violated);
        processes.setStepCheck(this::machineViolation);
    }

    /** Creates the object that tracks and checks a group or shard. Call this method before declaring the group. */
    public <C, R extends @Nullable Object> HostedGroupTracker<C, R> newGroup(
            String name, Codec<C> commands, Codec<R> results) {
        HostedGroupTracker<C, R> group =
                new HostedGroupTracker<>(processes, calls(), name, running::get, commands, results);
        byName.put(name, group);
        return group;
    }

    /**
     * Declares a group, or a set of shards, on all hosts that start from now on. Call {@link #newGroup} for each group
     * or shard first.
     */
    public void declare(String name, int shards, Function<SimulatedMachine, GroupType<?, ?, ?>> types) {
        declared.add(new Declared(name, shards, types));
        groupNames(name, shards).forEach(each -> groups.add(group(each)));
    }

    public void setAtCreatedGroup(CreatedGroups listener) {
        createdGroups = listener;
    }

    /** Returns the names of all shards of a sharded group, or just {@code name} if {@code shards} is 0. */
    public static List<String> groupNames(String name, int shards) {
        return shards == 0
                ? List.of(name)
                : IntStream.range(0, shards)
                        .mapToObj(index -> name + "/" + index)
                        .toList();
    }

    public HostedGroupTracker<?, ?> group(String name) {
        HostedGroupTracker<?, ?> group = byName.get(name);
        if (group == null) {
            throw new IllegalArgumentException("group: \"" + name + "\" is none of " + new TreeSet<>(byName.keySet()));
        }
        return group;
    }

    @Override
    public List<HostedGroupTracker<?, ?>> hostedGroups() {
        return groups;
    }

    /** Returns the process on a host, or null if none runs. */
    public @Nullable RaftHostProcess process(int host) {
        return running.get(host);
    }

    /** Returns the {@code RaftHost} on a host, or null if none runs or it has not finished starting. */
    public @Nullable RaftHost host(int host) {
        RaftHostProcess process = running.get(host);
        return process == null ? null : process.host();
    }

    @Override
    public void startFirst(int host, int count) {
        List<Member> first = firstMembers(count);
        start(host, builder -> builder.members(first));
    }

    @Override
    public void startJoining(int host, List<Integer> others, long replaces) {
        start(
                host,
                builder -> replaces == 0
                        ? builder.join(addresses(others))
                        : builder.join(addresses(others)).replaces(replaces));
    }

    /**
     * Starts the first host of a cluster that was restored from backups. All hosts of the old cluster must have
     * stopped. The restored cluster has new IDs, replica keys and terms, so this method resets what the invariant
     * checkers know about the old cluster.
     */
    public void startRestored(int host) {
        catalogueChecker = new CatalogueIdReuseChecker(processes::violated);
        forgetMembers();
        startedIds.clear();
        groups.forEach(RaftGroupTracker::forgetMembers);
        start(host, RaftHostBuilder::bootstrap);
    }

    private void start(int number, UnaryOperator<RaftHostBuilder> mode) {
        SimulatedMachine machine = processes.host(number);
        // Set the host's wall clock to the true time. All hosts' clocks must agree, because any host may supply
        // timestamps to a group, even one that it does not run.
        machine.synchronizeCalendar();
        RaftHostProcess process = new RaftHostProcess(boot(number), startedIds);
        running.put(number, process);
        process.process().atEnd(() -> running.remove(number));
        process.process().observe(0, traffic());
        process.process().setHostObserver(new Replicas(number, process));
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(machine.address())
                .dataDirectory(MemberFilePaths.DIRECTORY)
                .segmentBytes(SEGMENT_BYTES)
                .tickInterval(SimulationTimeouts.TICK)
                .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT);
        settings.accept(machine, builder);
        for (Declared each : declared) {
            GroupType<?, ?, ?> type = each.types.apply(machine);
            groupNames(each.name, each.shards).forEach(name -> process.declare(name, type));
            var unused =
                    each.shards == 0 ? builder.group(each.name, type) : builder.shards(each.name, type, each.shards);
        }
        groups.forEach(group -> group.skips().configureHost(machine, builder::skipEntry));
        launch(number, () -> {
            RaftHost started = FrameworkAccess.get()
                    .start(mode.apply(builder), process.process().world());
            process.setHost(started);
            onStarted(number, started.id(), started.stopped());
        });
    }

    @Override
    void afterTurn(int host, SimProcess turned) {
        super.afterTurn(host, turned);

        for (HostedGroupTracker<?, ?> group : groups) {
            group.afterTurn(host, turned);
        }
        RaftHostProcess process = running.get(host);
        if (process != null) {
            process.created().values().forEach(group -> group.afterTurn(host, turned));
        }
    }

    private @Nullable Violation machineViolation() {
        for (HostedGroupTracker<?, ?> group : groups) {
            Violation found = group.machineChecker().violation();
            if (found != null) {
                return new Violation(found.invariant(), group.name() + ": " + found.getMessage(), found);
            }
        }
        return null;
    }

    @Override
    public void close(int host) {
        RaftHost started = host(host);
        if (started != null) {
            closeBy(host, "RaftHost.close/0", started::close);
        }
    }

    @Override
    public CompletableFuture<?> leave(int host) {
        RaftHost started = Objects.requireNonNull(host(host));
        return checkRemoval(call(host, "RaftHost.leave/0", started::leave), started.id());
    }

    @Override
    public @Nullable CompletableFuture<?> remove(int asked, long id) {
        RaftHost started = host(asked);
        return started == null ? null : checkRemoval(call(asked, "RaftHost.remove/1", () -> started.remove(id)), id);
    }

    /** Checks that no group counts a host as a voter once {@code removal} has succeeded. Returns {@code removal}. */
    public CompletableFuture<?> checkRemoval(CompletableFuture<?> removal, long hostId) {
        calls().onEnd(removal, done -> groups.forEach(group -> group.checkRemoved(hostId)), failure -> {});
        return removal;
    }

    @Override
    public void setDamaged(int host, boolean damaged) {
        super.setDamaged(host, damaged);
        groups.forEach(group -> group.setDamaged(host, damaged));
        created.values().forEach(group -> group.setDamaged(host, damaged));
    }

    @Override
    boolean checkStop(int host, StopReason reason) {
        if (reason.cause() instanceof PoisonCommandSkipper.BadCommandException
                || REPLICA_FILE.matcher(reason.text()).find()) {
            processes.violated(
                    Invariant.REPLICAS_FAIL_ALONE, "host " + host + " stops: " + reason.text(), reason.cause());
        }
        return super.checkStop(host, reason);
    }

    @Override
    public @Nullable Raft<byte[], byte[], StateMachine<byte[], byte[]>> member(int host) {
        return null;
    }

    @Override
    public @Nullable RaftNode node(int host) {
        RaftHostProcess process = running.get(host);
        return process == null ? null : process.root();
    }

    @Override
    public @Nullable CompletableFuture<RaftStatus> status(int host) {
        RaftHost started = host(host);
        return started == null ? null : call(host, "RaftHost.memberStatus/0", started::memberStatus);
    }

    @Override
    public long runningId(int host) {
        RaftHost started = host(host);
        return started == null ? 0 : started.id();
    }

    @Override
    public List<Member> members(int host) {
        RaftHost started = host(host);
        return started == null ? List.of() : started.members();
    }

    @Override
    public Path logDirectory() {
        return MemberFilePaths.JOURNAL;
    }

    @Override
    public Path directory(int host) {
        return MemberFilePaths.replica(0);
    }

    @Override
    LogAfterPowerLoss openLog(int host, LogAfterPowerLoss.Listener listener) {
        return SharedLogReader.open(processes.host(host).disk(), 0, listener);
    }

    @Override
    String title() {
        return "the root group ";
    }

    private final class Replicas implements ReplicaStartListener {
        private final int host;
        private final RaftHostProcess process;

        Replicas(int host, RaftHostProcess process) {
            this.host = host;
            this.process = process;
        }

        @Override
        @SuppressWarnings("unchecked") // The cast is safe: the group's type created the state machine.
        public <C, R extends @Nullable Object> StateMachine<C, R> onMachine(
                World.Replica replica, StateMachine<C, R> machine) {
            if (createdGroups != null && !byName.containsKey(replica.group())) {
                DynamicGroupChecker group = created.computeIfAbsent(
                        replica.clusterId(), id -> new DynamicGroupChecker(processes, calls(), replica));
                group.onStart(host, replica);
                process.created().put(replica.group(), group);
                createdGroups.onStart(host, replica, machine);
                return machine;
            }
            catalogueChecker.onStart(replica);
            return ((HostedGroupTracker<C, R>) group(replica.group())).onStart(host, replica, machine);
        }

        @Override
        public void onNode(String group, RaftNode node) {
            process.onNode(group, node);
            Optional.ofNullable(process.created().get(group)).ifPresent(started -> started.onNode(host, node));
        }
    }
}
