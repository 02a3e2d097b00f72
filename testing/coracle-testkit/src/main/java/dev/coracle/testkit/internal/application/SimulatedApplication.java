package dev.coracle.testkit.internal.application;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftListener;
import dev.coracle.StateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.raft.Check;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.FileWorkload;
import dev.coracle.testkit.Workload;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import dev.coracle.testkit.internal.base.SimulatedBugError;
import dev.coracle.testkit.internal.base.SimulatedBugException;
import dev.coracle.testkit.internal.check.CommandOutcomeChecker;
import dev.coracle.testkit.internal.check.PoisonCommandSkipper;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The application that the members of a {@code Simulation} run. It wraps a workload's state machine and gives each
 * request a unique number. While the fault {@link Fault#APPLICATION_THROWS} affects a host, the application's queries,
 * command validation, codecs and listeners throw at random on that host.
 */
public final class SimulatedApplication<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /**
     * Lets a checker find out how recent a backup is without parsing the backup's format. Each snapshot contains this
     * marker, followed by the log index of the last command that the snapshot includes.
     */
    private static final String MARKER = "<last command at>";

    private final Workload<C, R, S> workload;
    private final CommandOutcomeChecker ledger;
    private final ApplicationVersionTracker releases;
    private final SplittableRandom random;
    private final Codec<RequestIdEnvelope<C>> commands;
    private final Codec<RequestIdEnvelope<R>> results;

    /**
     * Whether command validation may reject a retried command because the first attempt was already applied. This
     * imitates an application that rejects duplicate keys.
     */
    private final boolean refusesDuplicates;

    private final Map<Integer, Function<? super S, ? extends R>> queries = new HashMap<>();

    private final Map<Integer, Consumer<SimulatedMachine>> emptyQueries = new HashMap<>();

    /** The ids of the requests whose results cannot be encoded: the result codec throws on every member. */
    private final BitSet unencodable = new BitSet();
    /** The ids of the requests that make the state machine's {@code apply} throw. */
    private final BitSet throwing = new BitSet();

    /** For each host, the highest log index of a command that was ever applied there. Kept across restarts. */
    private final Map<SimulatedMachine, Long> reached = new HashMap<>();

    private Consumer<SimulatedMachine> atQuery = host -> {};

    /** The numbers of the requests that were made for this application's group. */
    private final BitSet own = new BitSet();

    public SimulatedApplication(
            Workload<C, R, S> workload,
            CommandOutcomeChecker ledger,
            ApplicationVersionTracker releases,
            SplittableRandom random) {
        this.workload = workload;
        this.ledger = ledger;
        this.releases = releases;
        this.random = random;
        this.commands = releases.leveled(RequestIdEnvelope.codec(workload.commands()));
        this.results = RequestIdEnvelope.codec(workload.results());
        this.refusesDuplicates = random.nextInt(3) == 0;
    }

    public Codec<RequestIdEnvelope<C>> commands() {
        return commands;
    }

    public Codec<RequestIdEnvelope<R>> results() {
        return results;
    }

    public void setAtQuery(Consumer<SimulatedMachine> observer) {
        atQuery = observer;
    }

    /**
     * Creates the state machine for the member on a host.
     *
     * @param adapter lets the caller put a wrapper around the workload's state machine
     */
    public Machine newMachine(
            SimulatedMachine host, TempDirectoryStateMachines files, UnaryOperator<StateMachine<C, R>> adapter) {
        S state = workload instanceof FileWorkload<C, R, S> inFiles
                ? files.inKeptDirectory(host, inFiles::newMachine)
                : workload.newMachine();
        return state instanceof ActiveStateMachine
                ? new ActiveMachine(host, state, adapter)
                : new Machine(host, state, adapter);
    }

    /** Creates the state machine for a hosted replica whose state {@link DiskStateMachineFactory} keeps on the simulated disk. */
    public Machine newMachineOnDisk(SimulatedMachine host) {
        return new MachineOnDisk(host);
    }

    /**
     * Turns a client's action into a request with a unique number. {@code asked} is the host that receives the request.
     * If a fault is injecting application exceptions on that host, this method may set the request up to throw on every
     * member.
     */
    public RequestIdEnvelope<C> request(Workload.Action<C, R, S> action, SimulatedMachine asked) {
        int number = nextRequest();
        releases.assign(number, true);
        Function<? super S, ? extends R> query = action.query();
        if (query != null) {
            queries.put(number, query);
        }
        throwing.set(number, query == null && asked.takeThrowingCommand());
        unencodable.set(number, asked.applicationThrows() && random.nextInt(4) == 0);
        return new RequestIdEnvelope<>(number, action.command());
    }

    /** Returns a command that goes through the log but does not change the workload's state. */
    public RequestIdEnvelope<C> emptyWrite() {
        int number = nextRequest();
        releases.assign(number, false);
        return new RequestIdEnvelope<>(number, null);
    }

    /**
     * Returns a query that lets a test run its own code inside a member. The member that answers the query passes its
     * host to {@code code}, and does not read the workload's state.
     */
    public RequestIdEnvelope<C> emptyQuery(Consumer<SimulatedMachine> code) {
        int number = nextRequest();
        emptyQueries.put(number, code);
        return new RequestIdEnvelope<>(number, null);
    }

    private int nextRequest() {
        int number = releases.nextRequest();
        own.set(number);
        return number;
    }

    public boolean throwsInApply(RequestIdEnvelope<C> request) {
        return throwing.get(request.number());
    }

    public long lastAppliedOn(SimulatedMachine host) {
        return reached.getOrDefault(host, 0L);
    }

    /** Returns the index of the last command that a backup contains, or 0 if it contains none. */
    public static long lastIndexIn(byte[] backup) {
        String text = new String(backup, StandardCharsets.ISO_8859_1);
        long last = 0;
        // A backup of an on-disk state machine may contain several versions of the state, each tagged with MARKER and a
        // log index. Take the highest index.
        for (int at = text.indexOf(MARKER); at >= 0; at = text.indexOf(MARKER, at + 1)) {
            last = Math.max(last, ByteBuffer.wrap(backup).getLong(at + MARKER.length()));
        }
        return last;
    }

    /** Casts the state machine of a member to {@code Machine}, the class that all members use. */
    @SuppressWarnings("unchecked") // The cast is safe: newMachine creates the state machine of every member.
    public Machine machine(StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>> ofMember) {
        return (Machine) ofMember;
    }

    /**
     * Returns the builder for the member on a host, configured with this application's codecs, version numbers, command
     * validation and listener.
     */
    public RaftBuilder<
                    RequestIdEnvelope<C>,
                    RequestIdEnvelope<R>,
                    StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>>>
            builder(SimulatedMachine host, StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>> machine) {
        RaftBuilder<
                        RequestIdEnvelope<C>,
                        RequestIdEnvelope<R>,
                        StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>>>
                builder = Raft.builder(
                                machine,
                                releases.leveled(Codec.of(commands::encode, bytes -> decode(host, bytes))),
                                Codec.of(this::encode, results::decode))
                        .applicationVersion(releases.install(host))
                        .commandVersion(releases::neededBy)
                        .commandCheck(command -> check(host, command))
                        .listener(listener(host));
        return machine instanceof ActiveStateMachine
                ? builder.publisher(WorkloadEffectsAdapter.TOPIC, WorkloadEffectsAdapter.DISCARD)
                : builder;
    }

    /**
     * Returns the {@link GroupType} that the process on a host uses for one or more groups. The type has the same
     * settings as {@link #builder}.
     *
     * @param groups the application of each group, by the group's name
     * @param isService whether the type belongs to a {@link StubGroupService}; only the group that is named after such a
     *     type may use it
     * @param machines creates the state machine of a group
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>>
            GroupType<
                            RequestIdEnvelope<C>,
                            RequestIdEnvelope<R>,
                            StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>>>
                    type(
                            String name,
                            SimulatedMachine host,
                            Map<String, SimulatedApplication<C, R, S>> groups,
                            boolean isService,
                            Function<String, StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>>> machines) {
        SimulatedApplication<C, R, S> any = groups.values().iterator().next();
        Function<RequestIdEnvelope<?>, SimulatedApplication<C, R, S>> owner = request -> groups.values().stream()
                .filter(each -> each.own.get(request.number()))
                .findFirst()
                .orElse(any);
        Codec<RequestIdEnvelope<C>> commands =
                any.releases.leveled(Codec.of(any.commands::encode, bytes -> any.decode(host, bytes)));
        Codec<RequestIdEnvelope<R>> results =
                Codec.of(result -> owner.apply(result).encode(result), any.results::decode);
        GroupType<RequestIdEnvelope<C>, RequestIdEnvelope<R>, StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>>>
                type = isService
                        ? FrameworkAccess.get()
                                .serviceType(
                                        name, world -> new StubGroupService<>(machines.apply(name)), commands, results)
                        : GroupType.of(name, machines, commands, results);
        return type.commandVersion(any.releases::neededBy)
                .commandCheck(command -> owner.apply(command).check(host, command))
                .listener(group -> any.listener(host));
    }

    private RaftListener listener(SimulatedMachine host) {
        return new RaftListener() {
            @Override
            public void onLeaderChanged(Optional<Member> leader) {
                maybeThrow(host);
            }
        };
    }

    private void requireOwn(RequestIdEnvelope<C> request) {
        if (!own.get(request.number())) {
            ledger.onForeign(request.number());
        }
    }

    private RequestIdEnvelope<C> decode(SimulatedMachine host, byte[] bytes) {
        // Under the fault APPLICATION_THROWS, decoding throws at random, except while a committed command is being
        // applied. A member that cannot decode a committed command must stop, and this fault is not meant to stop
        // members.
        SimProcess process = host.process();
        if (process != null && !process.isApplying()) {
            maybeThrow(host);
        }
        return commands.decode(bytes);
    }

    private byte[] encode(RequestIdEnvelope<R> result) {
        if (unencodable.get(result.number())) {
            // Choose the exception by the request's number, not at random, so that all members throw the same one. Each
            // member stores the failure in the client's session, and sessions must be identical on all members.
            throwSomething(result.number());
        }
        return results.encode(result);
    }

    private void check(SimulatedMachine host, RequestIdEnvelope<C> command) {
        maybeThrow(host);
        if (refusesDuplicates && ledger.indexOf(command.number()) != 0 && random.nextBoolean()) {
            throw new CommandRefusedException("the key exists already");
        }
    }

    private void maybeThrow(SimulatedMachine host) {
        if (host.applicationThrows() && random.nextInt(3) == 0) {
            throwSomething(random.nextInt(4));
        }
    }

    private void throwSomething(int choice) {
        switch (choice % 4) {
            case 0 -> throw new CommandRefusedException("a simulated refusal");
            case 1 -> throw new SimulatedBugException();
            default -> throw new SimulatedBugError();
        }
    }

    /**
     * A state machine that implements {@link DiskStateMachine} only so that the host treats its group as an on-disk
     * group. The host calls it directly only for queries. Commands go through a {@link SimulatedDiskStateMachine}, which wraps this
     * state machine and owns the files.
     */
    private final class MachineOnDisk extends Machine
            implements DiskStateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>> {
        MachineOnDisk(SimulatedMachine host) {
            super(host, workload.newMachine(), UnaryOperator.identity());
        }

        @Override
        public void open(Path directory) {
            throw Check.unreachable("the machine around this one is opened");
        }

        @Override
        public void checkpoint(Path target) {
            throw Check.unreachable("the machine around this one takes checkpoints");
        }

        @Override
        public void close() {
            throw Check.unreachable("the machine around this one is closed");
        }
    }

    /**
     * A wrapper that lets a workload's state machine use effects. Commands fired by timers are not client requests, so
     * they have the request number 0.
     */
    private final class ActiveMachine extends Machine
            implements ActiveStateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>> {
        ActiveMachine(SimulatedMachine host, S state, UnaryOperator<StateMachine<C, R>> adapter) {
            super(host, state, adapter);
        }

        @Override
        public RequestIdEnvelope<R> apply(RequestIdEnvelope<C> request, Effects<RequestIdEnvelope<C>> effects) {
            throw Check.unreachable("members pass the entry with each command");
        }

        @Override
        @SuppressWarnings("unchecked") // The cast is safe: the entry's Effects uses this command type.
        public RequestIdEnvelope<R> apply(RequestIdEnvelope<C> request, EntryInfo entry) {
            EntryInfo inner = entry.withEffects(new WorkloadEffectsAdapter<>(
                    (Effects<RequestIdEnvelope<C>>) entry.effects().orElseThrow()));
            return request.number() == 0
                    ? new RequestIdEnvelope<>(0, applyToWorkload(request, inner))
                    : super.apply(request, inner);
        }
    }

    /** The state machine of a member. Each start of the member creates a new instance. */
    public class Machine implements QueryableStateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>> {
        private final S state;
        private final StateMachine<C, R> applied;
        private final SimulatedMachine host;
        private long lastIndex;

        private Machine(SimulatedMachine host, S state, UnaryOperator<StateMachine<C, R>> adapter) {
            this.state = state;
            this.host = host;
            this.applied = adapter.apply(state);
        }

        /** Returns the log index of the last command whose effect this state machine contains. */
        public long lastIndex() {
            return lastIndex;
        }

        @Override
        public RequestIdEnvelope<R> apply(RequestIdEnvelope<C> request) {
            throw Check.unreachable("members pass the entry with each command");
        }

        @Override
        public RequestIdEnvelope<R> apply(RequestIdEnvelope<C> request, EntryInfo entry) {
            requireOwn(request);
            if (throwsInApply(request)) {
                throw new PoisonCommandSkipper.BadCommandException(request.number(), entry.index());
            }
            releases.onApplied(host, request, entry);
            R result = applyToWorkload(request, entry);
            ledger.onApplied(request.number(), entry.index());
            reach(entry.index());
            return new RequestIdEnvelope<>(request.number(), result);
        }

        final @Nullable R applyToWorkload(RequestIdEnvelope<C> request, EntryInfo entry) {
            C command = request.value();
            return command == null ? null : applied.apply(command, entry);
        }

        @Override
        public RequestIdEnvelope<R> query(RequestIdEnvelope<C> request) {
            requireOwn(request);
            atQuery.accept(host);
            maybeThrow(host);
            Consumer<SimulatedMachine> code = emptyQueries.get(request.number());
            if (code != null) {
                code.accept(host);
                return new RequestIdEnvelope<>(request.number(), null);
            }
            return new RequestIdEnvelope<>(
                    request.number(),
                    Objects.requireNonNull(queries.get(request.number())).apply(state));
        }

        @Override
        public PinnedState snapshot() {
            long pinnedIndex = lastIndex;
            PinnedState pinned = applied.snapshot();
            return new PinnedState() {
                @Override
                public void writeTo(OutputStream out) throws IOException {
                    out.write(MARKER.getBytes(StandardCharsets.ISO_8859_1));
                    new DataOutputStream(out).writeLong(pinnedIndex);
                    pinned.writeTo(out);
                }

                @Override
                public void close() {
                    pinned.close();
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.skipNBytes(MARKER.length());
            reach(new DataInputStream(in).readLong());
            applied.restore(in);
        }

        private void reach(long index) {
            lastIndex = index;
            reached.merge(host, index, Math::max);
        }
    }
}
