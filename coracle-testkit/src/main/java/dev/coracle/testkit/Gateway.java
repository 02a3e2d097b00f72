package dev.coracle.testkit;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Proposer;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.SessionId;
import dev.coracle.StateMachine;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A client's way into the cluster for one request: a member in its process, or a {@link RaftClient}. Picks among equivalent calls. */
abstract class Gateway<C, R> {
    final Calls calls;
    final SimProcess process;
    final Duration timeout;
    final SplittableRandom random;

    private Gateway(Calls calls, SimProcess process, Duration timeout, SplittableRandom random) {
        this.calls = calls;
        this.process = process;
        this.timeout = timeout;
        this.random = random;
    }

    /** The member or client; sessions belong to the one that opened them. */
    abstract Proposer<C, R> proposer();

    abstract CompletableFuture<R> query(C query, Consistency consistency);

    abstract CompletableFuture<ClientSession<C, R>> openSession();

    abstract ClientSession<C, R> session(SessionId id, long nextSequence);

    CompletableFuture<R> propose(C command) {
        return propose(proposer().getClass(), this::proposer, command);
    }

    /** Proposes by what {@code proposer} gives at the moment when the process runs. */
    CompletableFuture<R> propose(Class<?> type, Supplier<Proposer<C, R>> proposer, C command) {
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

    void closeSession(SessionId id) {
        var unused = make(
                "ClientSession.close/0",
                SimulatedCluster.REQUEST_TIMEOUT,
                () -> session(id, 1).close());
    }

    boolean usesDefaultTimeout() {
        return timeout.equals(SimulatedCluster.REQUEST_TIMEOUT) && random.nextBoolean();
    }

    <T extends @Nullable Object> CompletableFuture<T> make(
            String name, Duration limit, Supplier<CompletableFuture<T>> call) {
        return calls.make(process, name, limit, call);
    }

    /** A member whose state machine answers queries. */
    static final class Embedded<C, R> extends Gateway<C, R> {
        private final Raft<C, R, StateMachine<C, R>> raft;

        Embedded(SimulatedCluster<C, R> cluster, int host, Duration timeout, SplittableRandom random) {
            super(cluster.calls(), cluster.process(host), timeout, random);
            this.raft = Objects.requireNonNull(cluster.raft(host));
        }

        @Override
        Proposer<C, R> proposer() {
            return raft;
        }

        @Override
        CompletableFuture<R> query(C query, Consistency consistency) {
            Function<StateMachine<C, R>, R> read = machine -> ((QueryableStateMachine<C, R>) machine).query(query);
            if (!usesDefaultTimeout()) {
                return make("Raft.read/3", timeout, () -> raft.read(consistency, read, timeout));
            }
            return consistency == Consistency.LINEARIZABLE
                    ? make("Raft.read/1", timeout, () -> raft.read(read))
                    : make("Raft.read/2", timeout, () -> raft.read(consistency, read));
        }

        @Override
        CompletableFuture<ClientSession<C, R>> openSession() {
            return make("Raft.openSession/0", SimulatedCluster.REQUEST_TIMEOUT, raft::openSession);
        }

        @Override
        ClientSession<C, R> session(SessionId id, long nextSequence) {
            return raft.session(id, nextSequence);
        }
    }

    /** A client in another process, whose queries are all linearizable. */
    static final class Remote<C, R> extends Gateway<C, R> {
        private final RemoteClient<RaftClient<C, R>> remote;
        private final RaftClient<C, R> client;

        Remote(Calls calls, RemoteClient<RaftClient<C, R>> remote, Duration timeout, SplittableRandom random) {
            super(calls, remote.process(), timeout, random);
            this.remote = remote;
            this.client = remote.get();
        }

        @Override
        Proposer<C, R> proposer() {
            return client;
        }

        @Override
        CompletableFuture<R> query(C query, Consistency consistency) {
            return usesDefaultTimeout()
                    ? make("RaftClient.query/1", timeout, () -> client.query(query))
                    : make("RaftClient.query/2", timeout, () -> client.query(query, timeout));
        }

        @Override
        CompletableFuture<ClientSession<C, R>> openSession() {
            return make("RaftClient.openSession/0", SimulatedCluster.REQUEST_TIMEOUT, client::openSession);
        }

        @Override
        ClientSession<C, R> session(SessionId id, long nextSequence) {
            return client.session(id, nextSequence);
        }

        @Override
        <T extends @Nullable Object> CompletableFuture<T> make(
                String name, Duration limit, Supplier<CompletableFuture<T>> call) {
            return remote.track(super.make(name, limit, call));
        }
    }
}
