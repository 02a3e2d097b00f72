package dev.coracle.testkit.internal.run;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Proposer;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Workload;
import dev.coracle.testkit.history.History;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import dev.coracle.testkit.internal.check.CommandOutcomeChecker;
import dev.coracle.testkit.internal.cluster.ClientRequestSender;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.nemesis.ExtraRequestSender;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the clients that send a workload's commands and queries to the cluster. Each client sends one request at a
 * time, either directly to a random member or through a {@link RaftClient}, and records the outcome in the history for
 * the linearizability check. A client sometimes stops waiting early, although its request may still take effect.
 */
final class SimulatedClients<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements ExtraRequestSender {
    private static final int MAX_TRIES = 6;

    /**
     * How the clients of one run send their requests.
     *
     * @param sessions whether commands belong to sessions, and are retried when their outcome is unknown
     * @param leases whether some reads use the leader's lease
     * @param timeout the timeout of each request
     * @param groups the number of groups that have such clients; the pause between requests is multiplied by this
     *     number
     */
    record Settings(boolean sessions, boolean leases, Duration timeout, int groups) {
        /**
         * How long a client waits for an answer before giving up. A paused or dead member never reports that a request
         * has timed out, so the client needs this limit of its own.
         */
        Duration patience() {
            return timeout.multipliedBy(2);
        }
    }

    private final Settings settings;
    private final RaftGroupTracker<RequestIdEnvelope<C>, RequestIdEnvelope<R>> cluster;
    private final SimulationEnvironment processes;
    private final SimulatedApplication<C, R, S> application;
    private final CommandOutcomeChecker ledger;
    private final ClientRequestSender.Factory<RequestIdEnvelope<C>, RequestIdEnvelope<R>> remote;
    private final Workload<C, R, S> workload;
    private final SplittableRandom random;
    private final History<Object, R> history = new History<>();
    private final List<Client> clients = new ArrayList<>();
    private final long meanPauseNanos;
    private final int actions;
    private final FaultAndOperationFilter plan;
    private int left;
    private int extraClients;

    SimulatedClients(
            RaftGroupTracker<RequestIdEnvelope<C>, RequestIdEnvelope<R>> cluster,
            SimulatedApplication<C, R, S> application,
            CommandOutcomeChecker ledger,
            ClientRequestSender.Factory<RequestIdEnvelope<C>, RequestIdEnvelope<R>> remote,
            Workload<C, R, S> workload,
            SplittableRandom random,
            int actions,
            FaultAndOperationFilter plan,
            Settings settings) {
        this.settings = settings;
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.application = application;
        this.ledger = ledger;
        this.remote = remote;
        this.workload = workload;
        this.random = random;
        this.actions = actions;
        this.left = actions;
        this.plan = plan;
        int count = 2 + random.nextInt(8);
        this.meanPauseNanos = (long) settings.groups * count * (4_000_000 + random.nextLong(24_000_000));
        for (int i = 0; i < count; i++) {
            clients.add(new Client("client " + i, i % 3 == 1));
        }
    }

    History<Object, R> history() {
        return history;
    }

    void begin() {
        clients.forEach(Client::rest);
    }

    /** Stops the clients from sending new requests. */
    void end() {
        left = 0;
    }

    /** Tells whether the clients have sent all the requests planned for this run, and no client is still waiting. */
    boolean areDone() {
        return left <= 0 && clients.stream().noneMatch(client -> client.waiting);
    }

    @Override
    public void ask(int host, int times, SplittableRandom random) {
        for (int i = 0; i < times && cluster.member(host) != null; i++) {
            new Client("one of the crowd " + ++extraClients).ask(workload.next(random), host, false);
        }
    }

    @Override
    public void readAll(int host) {
        for (Workload.Action<C, R, S> query : workload.lastQueries()) {
            if (cluster.member(host) != null) {
                new Client("one of the crowd " + ++extraClients).ask(query, host, false);
            }
        }
    }

    /**
     * Sends the workload's final queries ({@link Workload#lastQueries}) to the member on a host, and waits for the
     * answers. Returns false if any query fails.
     */
    boolean askLastQueries(int host) {
        for (Workload.Action<C, R, S> query : workload.lastQueries()) {
            if (cluster.member(host) == null) {
                return false;
            }
            Client reader = new Client("last reader of member " + host);
            reader.ask(query, host, false);
            if (!processes.runUntil(() -> !reader.waiting, settings.patience()) || !reader.lastSucceeded) {
                return false;
            }
        }
        return true;
    }

    private final class Client {
        private final String name;
        private final boolean isRemote;
        private boolean waiting;
        private boolean lastSucceeded;
        private @Nullable ClientSession<RequestIdEnvelope<C>, RequestIdEnvelope<R>> session;

        /** The member or {@code RaftClient} through which this client's current session was opened. */
        private @Nullable Proposer<?, ?> opener;

        private long nextSequence = 1;

        Client(String name) {
            this(name, false);
        }

        Client(String name, boolean isRemote) {
            this.name = name;
            this.isRemote = isRemote;
        }

        private void rest() {
            processes.after(Duration.ofNanos(random.nextLong(2 * meanPauseNanos)), this::act);
        }

        private void act() {
            if (left <= 0) {
                return;
            }
            int host = random.nextInt(processes.hosts());
            if (cluster.member(host) == null) {
                rest();
                return;
            }
            int number = actions - left;
            left--;
            Workload.Action<C, R, S> action = workload.next(random);
            if (plan.hasOperation(number)) {
                ask(action, host, true);
            } else {
                rest();
            }
        }

        private void ask(Workload.Action<C, R, S> action, int host, boolean continues) {
            waiting = true;
            lastSucceeded = false;
            long now = processes.time().toNanos();
            boolean stale = action.query() != null && action.consistency() == Consistency.STALE;
            RequestIdEnvelope<C> request = application.request(action, processes.host(host));
            if (settings.sessions && continues && action.command() != null) {
                new SessionCommand(this, history.invoke(name, action.input(), now), request).tryOn(host);
                return;
            }
            ClientRequestSender<RequestIdEnvelope<C>, RequestIdEnvelope<R>> gateway = gateway(host, isRemote && !stale);
            int operation = stale && !gateway.asksLeader()
                    ? history.invokeStale(name, cluster.runName(host), action.input(), now)
                    : history.invoke(name, action.input(), now);
            boolean[] ended = {false};
            Consumer<Runnable> endOnce = record -> {
                if (!ended[0]) {
                    ended[0] = true;
                    record.run();
                    end(continues);
                }
            };
            cluster.calls()
                    .onEnd(
                            action.command() != null
                                    ? gateway.propose(request)
                                    : gateway.query(request, consistency(action)),
                            result -> {
                                acknowledge(request, result);
                                endOnce.accept(() -> recordResult(operation, result));
                            },
                            failure -> {
                                if (action.command() != null) {
                                    ledger.onFailed(request.number(), failure);
                                }
                                endOnce.accept(() -> recordFailure(operation, isCertain(failure)));
                            });
            // A paused or dead member never answers, so the client has a timeout of its own. One request in 20 gets a
            // very short timeout, so that the client gives up on a request that may still take effect.
            boolean impatient = random.nextInt(20) == 0;
            processes.after(
                    impatient ? settings.timeout.dividedBy(20) : settings.patience(),
                    () -> endOnce.accept(() -> recordFailure(operation, false)));
        }

        @SuppressWarnings("NullAway") // The value is null only if the result type R is nullable.
        private void recordResult(int operation, RequestIdEnvelope<R> result) {
            lastSucceeded = true;
            history.ok(operation, result.value(), processes.time().toNanos());
        }

        private void end(boolean continues) {
            waiting = false;
            if (continues) {
                rest();
            }
        }
    }

    /**
     * A command that a client sends within a session, which makes retries safe. The client retries the command on
     * random members until it learns the outcome or has made {@code MAX_TRIES} attempts.
     */
    private final class SessionCommand {
        private final Client client;
        private final int operation;
        private final RequestIdEnvelope<C> command;
        private int tries;
        private boolean sent;

        SessionCommand(Client client, int operation, RequestIdEnvelope<C> command) {
            this.client = client;
            this.operation = operation;
            this.command = command;
        }

        private void tryOn(int host) {
            tries++;
            int tryNumber = tries;
            ClientRequestSender<RequestIdEnvelope<C>, RequestIdEnvelope<R>> gateway = gateway(host, client.isRemote);
            var session = client.session;
            if (session != null && tryNumber == 1 && random.nextInt(10) == 0) {
                gateway.closeSession(session.id());
                client.session = null;
                open(gateway, tryNumber);
            } else if (session == null) {
                open(gateway, tryNumber);
            } else {
                propose(gateway, session, tryNumber);
            }
            processes.after(settings.patience(), () -> {
                // Retry if this attempt is still unanswered. The process that received it is probably paused or dead.
                if (tryNumber == tries && client.waiting) {
                    again();
                }
            });
        }

        private void open(ClientRequestSender<RequestIdEnvelope<C>, RequestIdEnvelope<R>> gateway, int tryNumber) {
            cluster.calls()
                    .onEnd(
                            gateway.openSession(),
                            ifLatest(tryNumber, opened -> {
                                client.session = opened;
                                client.opener = gateway.proposer();
                                client.nextSequence = 1;
                                again();
                            }),
                            ifLatest(tryNumber, failure -> again()));
        }

        private void propose(
                ClientRequestSender<RequestIdEnvelope<C>, RequestIdEnvelope<R>> gateway,
                ClientSession<RequestIdEnvelope<C>, RequestIdEnvelope<R>> session,
                int tryNumber) {
            // Read this command's sequence number now, not in the lambda below. If the member is paused, the lambda
            // runs later, and by then client.nextSequence may belong to the client's next command.
            long sequence = client.nextSequence;
            boolean first = !sent;
            boolean own = first && gateway.proposer().equals(client.opener);
            sent = true;
            ledger.onRetry(command.number());
            cluster.calls()
                    .onEnd(
                            gateway.propose(
                                    ClientSession.class,
                                    () -> own && session.nextSequence() == sequence
                                            ? session
                                            : gateway.session(session.id(), sequence),
                                    command),
                            ifLatest(tryNumber, result -> {
                                acknowledge(command, result);
                                client.recordResult(operation, result);
                                end();
                            }),
                            ifLatest(tryNumber, failure -> {
                                ledger.onFailed(command.number(), failure);
                                boolean skipped = application.throwsInApply(command)
                                        && failure.kind() == RaftException.Kind.REFUSED;
                                if (failure.kind() != RaftException.Kind.SESSION_EXPIRED && !skipped) {
                                    again();
                                    return;
                                }
                                client.session = null;
                                recordFailure(operation, first && isCertain(failure));
                                end();
                            }));
        }

        /**
         * Wraps the callback of attempt number {@code tryNumber}, so that a late answer is ignored once the command has
         * been retried or has ended.
         */
        private <T> Consumer<T> ifLatest(int tryNumber, Consumer<T> next) {
            return outcome -> {
                if (tryNumber == tries) {
                    next.accept(outcome);
                }
            };
        }

        private void again() {
            int host = random.nextInt(processes.hosts());
            if (tries < MAX_TRIES && cluster.member(host) != null) {
                tryOn(host);
            } else if (tries < MAX_TRIES) {
                tries++;
                int tryNumber = tries;
                processes.after(settings.timeout.dividedBy(10), () -> {
                    if (tryNumber == tries && client.waiting) {
                        again();
                    }
                });
            } else {
                history.unknown(operation, processes.time().toNanos());
                end();
            }
        }

        private void end() {
            tries = Integer.MAX_VALUE;
            client.nextSequence++;
            client.end(true);
        }
    }

    private ClientRequestSender<RequestIdEnvelope<C>, RequestIdEnvelope<R>> gateway(int host, boolean isRemote) {
        return isRemote
                ? remote.open(host, settings.timeout, random)
                : new ClientRequestSender.Embedded<>(cluster, host, settings.timeout, random.nextInt(5) == 0, random);
    }

    private Consistency consistency(Workload.Action<C, R, S> query) {
        boolean byLease = settings.leases && query.consistency() == Consistency.LINEARIZABLE && random.nextBoolean();
        return byLease ? Consistency.LEASE : query.consistency();
    }

    private void acknowledge(RequestIdEnvelope<C> request, @Nullable RequestIdEnvelope<R> result) {
        if (result == null || result.number() != request.number()) {
            processes.violated(Invariant.CERTAINTY, "request " + request.number() + " got the result " + result);
        } else if (request.value() != null) {
            ledger.onAcknowledged(request.number());
        }
    }

    private void recordFailure(int operation, boolean certain) {
        if (certain) {
            history.failed(operation, processes.time().toNanos());
        } else {
            history.unknown(operation, processes.time().toNanos());
        }
    }

    private static boolean isCertain(RaftException failure) {
        return !failure.certainty().mayHaveTakenEffect();
    }
}
