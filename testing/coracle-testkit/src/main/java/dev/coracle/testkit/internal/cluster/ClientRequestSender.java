package dev.coracle.testkit.internal.cluster;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Proposer;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.SessionId;
import dev.coracle.StateMachine;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.world.SimProcess;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends one client request, either through a member in the client's own process or through a {@link RaftClient}. If
 * several overloads of an API method would do the same, this class picks one at random, so that all are tested.
 */
public abstract class ClientRequestSender<C, R> {
    /**
     * A factory for senders that use a {@code RaftClient} instead of calling a member directly. The client may run in
     * the process on the given host.
     */
    public interface Factory<C, R> {
        ClientRequestSender<C, R> open(int host, Duration timeout, SplittableRandom random);
    }

    final CallDeadlineChecker calls;
    final SimProcess process;
    final Duration timeout;
    final SplittableRandom random;

    private ClientRequestSender(
            CallDeadlineChecker calls, SimProcess process, Duration timeout, SplittableRandom random) {
        this.calls = calls;
        this.process = process;
        this.timeout = timeout;
        this.random = random;
    }

    /**
     * Returns the member or {@code RaftClient} through which this object sends requests. A caller that uses a
     * {@code ClientSession} needs to know this, because a session is tied to the member or client that created it.
     */
    public abstract Proposer<C, R> proposer();

    /**
     * Checks whether queries go to the leader, which makes them linearizable regardless of the requested consistency.
     */
    public boolean asksLeader() {
        return true;
    }

    public abstract CompletableFuture<R> query(C query, Consistency consistency);

    public abstract CompletableFuture<ClientSession<C, R>> openSession();

    public abstract ClientSession<C, R> session(SessionId id, long nextSequence);

    public CompletableFuture<R> propose(C command) {
        return propose(proposer().getClass(), this::proposer, command);
    }

    /**
     * Proposes a command through the proposer that {@code proposer} supplies. If the client's process is paused, both
     * steps wait until it resumes.
     */
    public CompletableFuture<R> propose(Class<?> type, Supplier<Proposer<C, R>> proposer, C command) {
        return usesDefaultTimeout()
                ? make(
                        type.getSimpleName() + ".propose/1",
                        timeout,
                        () -> proposer.get().propose(command))
                : make(
                        type.getSimpleName() + ".propose/2",
                        timeout,
                        () -> proposer.get().propose(command, timeout));
    }

    public void closeSession(SessionId id) {
        var unused = make(
                "ClientSession.close/0",
                SimulationTimeouts.REQUEST_TIMEOUT,
                () -> session(id, 1).close());
    }

    boolean usesDefaultTimeout() {
        return timeout.equals(SimulationTimeouts.REQUEST_TIMEOUT) && random.nextBoolean();
    }

    <T extends @Nullable Object> CompletableFuture<T> make(
            String name, Duration limit, Supplier<CompletableFuture<T>> call) {
        return calls.make(process, name, limit, call);
    }

    /** Sends requests through a member in the client's own process. The member's state machine must support queries. */
    public static final class Embedded<C, R> extends ClientRequestSender<C, R> {
        private final Raft<C, R, StateMachine<C, R>> raft;
        private final boolean asksLeader;

        /**
         * Creates a sender that calls the member on {@code host}.
         *
         * @param asksLeader whether queries go to the leader's state machine instead of this member's
         */
        public Embedded(
                RaftGroupTracker<C, R> cluster,
                int host,
                Duration timeout,
                boolean asksLeader,
                SplittableRandom random) {
            super(cluster.calls(), cluster.processes().process(host), timeout, random);
            this.raft = Objects.requireNonNull(cluster.member(host));
            this.asksLeader = asksLeader;
        }

        @Override
        public Proposer<C, R> proposer() {
            return raft;
        }

        @Override
        public boolean asksLeader() {
            return asksLeader;
        }

        @Override
        public CompletableFuture<R> query(C query, Consistency consistency) {
            if (asksLeader) {
                return random.nextBoolean()
                        ? make("Raft.query/2", timeout, () -> raft.query(query, timeout))
                        : make("Raft.poll/2", timeout, () -> raft.poll(query, timeout));
            }
            Function<StateMachine<C, R>, R> read = machine -> ((QueryableStateMachine<C, R>) machine).query(query);
            if (!usesDefaultTimeout()) {
                return consistency == Consistency.LEASE
                        ? make(
                                "Raft.readAsync/3",
                                timeout,
                                () -> raft.readAsync(
                                        consistency, read.andThen(CompletableFuture::completedFuture), timeout))
                        : make("Raft.read/3", timeout, () -> raft.read(consistency, read, timeout));
            }
            return consistency == Consistency.LINEARIZABLE
                    ? make("Raft.read/1", timeout, () -> raft.read(read))
                    : make("Raft.read/2", timeout, () -> raft.read(consistency, read));
        }

        @Override
        public CompletableFuture<ClientSession<C, R>> openSession() {
            return make("Raft.openSession/0", SimulationTimeouts.REQUEST_TIMEOUT, raft::openSession);
        }

        @Override
        public ClientSession<C, R> session(SessionId id, long nextSequence) {
            return raft.session(id, nextSequence);
        }
    }

    /** Sends requests through a {@link RaftClient}. */
    public static final class Remote<C, R> extends ClientRequestSender<C, R> {
        private final @Nullable RemoteClient<?> remote;
        private final RaftClient<C, R> client;

        /**
         * Creates a sender that uses a client opened by {@code remote}, and reports each call's outcome to
         * {@code remote}.
         */
        public Remote(
                CallDeadlineChecker calls,
                RemoteClient<?> remote,
                RaftClient<C, R> client,
                Duration timeout,
                SplittableRandom random) {
            super(calls, remote.process(), timeout, random);
            this.remote = remote;
            this.client = client;
        }

        /** Creates a sender that uses a client obtained from the {@code RaftHost} in {@code process}. */
        public Remote(
                CallDeadlineChecker calls,
                SimProcess process,
                RaftClient<C, R> client,
                Duration timeout,
                SplittableRandom random) {
            super(calls, process, timeout, random);
            this.remote = null;
            this.client = client;
        }

        @Override
        public Proposer<C, R> proposer() {
            return client;
        }

        @Override
        public CompletableFuture<R> query(C query, Consistency consistency) {
            calls.note("RaftClient.withConsistency/1");
            RaftClient<C, R> view = client.withConsistency(consistency);
            return usesDefaultTimeout()
                    ? make("RaftClient.query/1", timeout, () -> view.query(query))
                    : make("RaftClient.query/2", timeout, () -> view.query(query, timeout));
        }

        @Override
        public CompletableFuture<ClientSession<C, R>> openSession() {
            return make("RaftClient.openSession/0", SimulationTimeouts.REQUEST_TIMEOUT, client::openSession);
        }

        @Override
        public ClientSession<C, R> session(SessionId id, long nextSequence) {
            return client.session(id, nextSequence);
        }

        @Override
        public <T extends @Nullable Object> CompletableFuture<T> make(
                String name, Duration limit, Supplier<CompletableFuture<T>> call) {
            CompletableFuture<T> made = super.make(name, limit, call);
            return remote == null ? made : remote.track(made);
        }
    }
}
