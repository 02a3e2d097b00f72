package dev.coracle.testkit.internal.cluster;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.RaftNode;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.LogAfterPowerLoss;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** A simulated cluster in which each process runs one standalone {@link Raft} member. */
public final class SingleGroupCluster<C, R extends @Nullable Object> extends SimulatedDeployment<C, R> {

    /**
     * How long a member is paused after its data directory is deleted. The pause must outlast the interval at which a
     * member checks that its log files exist, even on a slow clock.
     */
    private static final Duration FILE_CHECK_DELAY = Duration.ofMillis(20);

    private final Function<SimulatedMachine, StateMachine<C, R>> machines;
    private final Codec<C> commands;
    private final Codec<R> results;
    private final UnaryOperator<RaftBuilder<C, R, StateMachine<C, R>>> settings;

    private BiFunction<SimulatedMachine, StateMachine<C, R>, RaftBuilder<C, R, StateMachine<C, R>>> builders;

    private IntConsumer afterStart = host -> {};

    /** The most recently started member on each host. A member is removed when its process ends. */
    private final Map<Integer, Raft<C, R, StateMachine<C, R>>> members = new HashMap<>();

    /**
     * Creates a cluster in which no member runs yet.
     *
     * @param machines creates an empty state machine each time that a member starts on a host
     * @param settings adjusts a member's {@code RaftBuilder} before each start of that member
     */
    public SingleGroupCluster(
            SimulationEnvironment processes,
            Codec<C> commands,
            Codec<R> results,
            Function<SimulatedMachine, StateMachine<C, R>> machines,
            UnaryOperator<RaftBuilder<C, R, ? extends StateMachine<C, R>>> settings) {
        super(processes, commands, results);
        this.machines = machines;
        this.commands = commands;
        this.results = results;

        this.builders = (host, machine) -> Raft.builder(machine, commands, results);
        this.settings = builder -> {
            var unused = settings.apply(builder);
            return builder;
        };
        processes.setStepCheck(machineChecker()::violation);
        processes.network().setObserver(traffic());
    }

    /**
     * Sets the function that creates the {@code RaftBuilder} for each member that starts. The function receives the
     * member's host, so it can configure each host differently.
     */
    public void setBuilders(
            BiFunction<SimulatedMachine, StateMachine<C, R>, RaftBuilder<C, R, StateMachine<C, R>>> value) {
        builders = value;
    }

    /**
     * Sets a callback that is called each time that a member has started. The callback receives the number of the
     * member's host, and runs in the member's simulated process.
     */
    public void setAfterStart(IntConsumer action) {
        afterStart = action;
    }

    // ---- hosts and members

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
     * Starts a member on {@code host}. If its disk has data, the member resumes from that data. Otherwise it joins
     * through those of {@code others} on which a member runs, or bootstraps a cluster alone if there are none.
     */
    public void startFounder(int host, List<Integer> others) {
        raftChecker().onFirstVoters(Set.of(1L));
        List<Integer> running =
                others.stream().filter(other -> member(other) != null).toList();
        start(host, builder -> running.isEmpty() ? builder.bootstrap() : builder.join(addresses(running)));
    }

    /**
     * Starts a member on {@code host} with the configuration that all Kubernetes pods share: the first {@code founders}
     * hosts are the initial members.
     */
    public void startPod(int host, int founders) {
        raftChecker().onFirstVoters(LongStream.rangeClosed(1, founders).boxed().collect(Collectors.toSet()));
        String[] addresses = addresses(IntStream.range(0, founders).boxed().toList());
        start(host, builder -> builder.founders(addresses));
    }

    private void start(int number, UnaryOperator<RaftBuilder<C, R, StateMachine<C, R>>> mode) {
        SimulatedMachine host = processes.host(number);
        SimProcess process = boot(number);
        process.atEnd(() -> members.remove(number));
        StateMachine<C, R> own = machines.apply(host);
        StateMachine<C, R> observer = observe(number, own);
        RaftBuilder<C, R, StateMachine<C, R>> builder = settings.apply(builders.apply(host, own)
                .raftAddress(host.address())
                .dataDirectory(MemberFilePaths.DIRECTORY)
                .segmentBytes(SEGMENT_BYTES)
                .tickInterval(SimulationTimeouts.TICK)
                .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT));
        skips().configure(host, builder::skipEntry);
        launch(number, () -> {
            Raft<C, R, StateMachine<C, R>> started =
                    FrameworkAccess.get().start(mode.apply(builder), process.world(), observer);
            members.put(number, started);
            onStarted(number, started.id(), started.stopped());
            afterStart.accept(number);
        });
    }

    @Override
    public void close(int host) {
        Raft<?, ?, ?> raft = members.get(host);
        if (raft != null) {
            closeBy(host, "Raft.close/0", raft::close);
        }
    }

    @Override
    public CompletableFuture<?> leave(int host) {
        return call(host, "Raft.leave/0", Objects.requireNonNull(member(host))::leave);
    }

    @Override
    public @Nullable CompletableFuture<?> remove(int asked, long id) {
        Raft<?, ?, ?> raft = member(asked);
        return raft == null ? null : call(asked, "Raft.remove/1", () -> raft.remove(id));
    }

    @Override
    public Path logDirectory() {
        return MemberFilePaths.LOG;
    }

    @Override
    public Path directory(int host) {
        return MemberFilePaths.DIRECTORY;
    }

    @Override
    LogAfterPowerLoss openLog(int host, LogAfterPowerLoss.Listener listener) {
        return new LogAfterPowerLoss(processes.host(host).disk(), MemberFilePaths.LOG, listener);
    }

    /**
     * Deletes the data directory of a running member, as an operator might by mistake. A member checks periodically
     * that its log files exist. This method pauses the member until its next check is due, so that the member notices
     * the deletion before it acknowledges any new entry.
     */
    public void removeDirectory(int host) {
        RaftNode node = node(host);
        if (node != null) {
            // Let the RaftSafetyChecker read the member's log before the log is deleted. The member may later
            // acknowledge
            // entries that it synced before the deletion, and the checker must know that they were on disk.
            var unused = raftChecker().refreshed(node.id());
        }
        processes.host(host).disk().remove(MemberFilePaths.DIRECTORY);
        processes.pause(host, FILE_CHECK_DELAY);
    }

    @Override
    public @Nullable Raft<C, R, StateMachine<C, R>> member(int host) {
        return processes.isUp(host) ? members.get(host) : null;
    }

    @Override
    public @Nullable RaftNode node(int host) {
        SimProcess process = processes.host(host).process();
        return process == null ? null : process.node();
    }

    /** Opens a client that knows the addresses of all hosts. The client runs in a new process on a separate host. */
    public RaftClient<C, R> openClient() {
        return openClient(true);
    }

    /**
     * Like {@link #openClient()}, but lets the caller choose whether the client sends a query again when the leader
     * dies without answering. See {@link RaftClient.Builder#repeatLostQueries}.
     */
    public RaftClient<C, R> openClient(boolean repeatLostQueries) {
        return FrameworkAccess.get()
                .open(
                        RaftClient.builder(commands, results)
                                .repeatLostQueries(repeatLostQueries)
                                .addresses(processes.addresses()),
                        processes.bootClient().world());
    }
}
