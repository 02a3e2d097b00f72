package dev.coracle.testkit;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Proposer;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.testkit.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The clients of a workload: each does one action at a time, at any member or through a {@link RaftClient}, and records what it saw.
 * Some stop waiting before their time; what they asked for may happen all the same.
 */
final class Clients<C, R extends @Nullable Object, S extends StateMachine<C, R>> implements Nemesis.Crowd {
    private static final int MOST_TRIES = 6;

    /**
     * How clients ask.
     *
     * @param sessions whether commands belong to sessions, and are tried again when their fate is unknown
     * @param leases whether some reads go by the leader's lease
     * @param timeout how long a member may try what it is asked
     */
    record Manners(boolean sessions, boolean leases, Duration timeout) {
        /** How long a client waits for a member that may be paused or dead. */
        Duration patience() {
            return timeout.multipliedBy(2);
        }
    }

    private final Manners manners;
    private final SimulatedCluster<Numbered<C>, Numbered<R>> cluster;
    private final Application<C, R, S> application;
    private final Ledger ledger;
    private final RemoteClient<RaftClient<Numbered<C>, Numbered<R>>> remote;
    private final Workload<C, R, S> workload;
    private final SplittableRandom random;
    private final History<Object, R> history = new History<>();
    private final List<Client> clients = new ArrayList<>();
    private final long meanPauseNanos;
    private final int actions;
    private final Plan plan;
    private int left;
    private int crowd;

    Clients(
            SimulatedCluster<Numbered<C>, Numbered<R>> cluster,
            Application<C, R, S> application,
            Ledger ledger,
            RemoteClient<RaftClient<Numbered<C>, Numbered<R>>> remote,
            Workload<C, R, S> workload,
            SplittableRandom random,
            int actions,
            Plan plan,
            Manners manners) {
        this.manners = manners;
        this.cluster = cluster;
        this.application = application;
        this.ledger = ledger;
        this.remote = remote;
        this.workload = workload;
        this.random = random;
        this.actions = actions;
        this.left = actions;
        this.plan = plan;
        int count = 2 + random.nextInt(8);
        this.meanPauseNanos = count * (4_000_000 + random.nextLong(24_000_000));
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

    /** Tells whether all that was to be asked was asked, and nobody waits. */
    boolean areDone() {
        return left <= 0 && clients.stream().noneMatch(client -> client.waiting);
    }

    @Override
    public void ask(int host, int times, SplittableRandom random) {
        for (int i = 0; i < times && cluster.member(host) != null; i++) {
            new Client("one of the crowd " + ++crowd).ask(workload.next(random), host, false);
        }
    }

    @Override
    public void readAll(int host) {
        for (Workload.Action<C, R, S> query : workload.lastQueries()) {
            if (cluster.member(host) != null) {
                new Client("one of the crowd " + ++crowd).ask(query, host, false);
            }
        }
    }

    /** Asks a member the last queries; false if one failed. */
    boolean askLast(int host) {
        for (Workload.Action<C, R, S> query : workload.lastQueries()) {
            if (cluster.member(host) == null) {
                return false;
            }
            Client reader = new Client("last reader of member " + host);
            reader.ask(query, host, false);
            if (!cluster.runUntil(() -> !reader.waiting, manners.patience()) || !reader.lastWasOk) {
                return false;
            }
        }
        return true;
    }

    private final class Client {
        private final String name;
        private final boolean isRemote;
        private boolean waiting;
        private boolean lastWasOk;
        private @Nullable ClientSession<Numbered<C>, Numbered<R>> session;

        /** The member or client that opened the session. */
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
            cluster.after(Duration.ofNanos(random.nextLong(2 * meanPauseNanos)), this::act);
        }

        private void act() {
            if (left <= 0) {
                return;
            }
            int host = random.nextInt(cluster.hosts());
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

        private void ask(Workload.Action<C, R, S> action, int host, boolean goesOn) {
            waiting = true;
            lastWasOk = false;
            long now = cluster.time().toNanos();
            boolean stale = action.query() != null && action.consistency() == Consistency.STALE;
            int operation = stale
                    ? history.invokeStale(name, cluster.life(host), action.input(), now)
                    : history.invoke(name, action.input(), now);
            Numbered<C> request = application.request(action, cluster.host(host));
            if (manners.sessions && goesOn && action.command() != null) {
                new InSession(this, operation, request).tryOn(host);
                return;
            }
            boolean[] ended = {false};
            Consumer<Runnable> endOnce = record -> {
                if (!ended[0]) {
                    ended[0] = true;
                    record.run();
                    end(goesOn);
                }
            };
            Gateway<Numbered<C>, Numbered<R>> gateway = gateway(host, isRemote && !stale);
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
            // The member may be paused or dead, so a client has a timeout of its own.
            boolean impatient = random.nextInt(20) == 0;
            cluster.after(
                    impatient ? manners.timeout.dividedBy(20) : manners.patience(),
                    () -> endOnce.accept(() -> recordFailure(operation, false)));
        }

        @SuppressWarnings("NullAway") // The value is null only where the type allows it.
        private void recordResult(int operation, Numbered<R> result) {
            lastWasOk = true;
            history.ok(operation, result.value(), cluster.time().toNanos());
        }

        private void end(boolean goesOn) {
            waiting = false;
            if (goesOn) {
                rest();
            }
        }
    }

    /** A command of a session, on one member after the other until one knows what became of it. */
    private final class InSession {
        private final Client client;
        private final int operation;
        private final Numbered<C> command;
        private int tries;
        private boolean sent;

        InSession(Client client, int operation, Numbered<C> command) {
            this.client = client;
            this.operation = operation;
            this.command = command;
        }

        private void tryOn(int host) {
            tries++;
            int mine = tries;
            Gateway<Numbered<C>, Numbered<R>> gateway = gateway(host, client.isRemote);
            var session = client.session;
            if (session != null && mine == 1 && random.nextInt(10) == 0) {
                gateway.closeSession(session.id());
                client.session = null;
                open(gateway, mine);
            } else if (session == null) {
                open(gateway, mine);
            } else {
                propose(gateway, session, mine);
            }
            cluster.after(manners.patience(), () -> {
                // Whoever was asked is paused or dead.
                if (mine == tries && client.waiting) {
                    again();
                }
            });
        }

        private void open(Gateway<Numbered<C>, Numbered<R>> gateway, int mine) {
            cluster.calls()
                    .onEnd(
                            gateway.openSession(),
                            ifLatest(mine, opened -> {
                                client.session = opened;
                                client.opener = gateway.proposer();
                                client.nextSequence = 1;
                                again();
                            }),
                            ifLatest(mine, failure -> again()));
        }

        private void propose(
                Gateway<Numbered<C>, Numbered<R>> gateway, ClientSession<Numbered<C>, Numbered<R>> session, int mine) {
            // Read now: a paused member makes the call later, when the client may be at another command.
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
                            ifLatest(mine, result -> {
                                acknowledge(command, result);
                                client.recordResult(operation, result);
                                end();
                            }),
                            ifLatest(mine, failure -> {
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

        /** Ignores the outcome of a try that the client has given up. */
        private <T> Consumer<T> ifLatest(int mine, Consumer<T> next) {
            return outcome -> {
                if (mine == tries) {
                    next.accept(outcome);
                }
            };
        }

        private void again() {
            int host = random.nextInt(cluster.hosts());
            if (tries < MOST_TRIES && cluster.member(host) != null) {
                tryOn(host);
            } else if (tries < MOST_TRIES) {
                tries++;
                int mine = tries;
                cluster.after(manners.timeout.dividedBy(10), () -> {
                    if (mine == tries && client.waiting) {
                        again();
                    }
                });
            } else {
                history.unknown(operation, cluster.time().toNanos());
                end();
            }
        }

        private void end() {
            tries = Integer.MAX_VALUE;
            client.nextSequence++;
            client.end(true);
        }
    }

    private Gateway<Numbered<C>, Numbered<R>> gateway(int host, boolean isRemote) {
        return isRemote
                ? new Gateway.Remote<>(cluster.calls(), remote, manners.timeout, random)
                : new Gateway.Embedded<>(cluster, host, manners.timeout, random);
    }

    private Consistency consistency(Workload.Action<C, R, S> query) {
        boolean byLease = manners.leases && query.consistency() == Consistency.LINEARIZABLE && random.nextBoolean();
        return byLease ? Consistency.LEASE : query.consistency();
    }

    private void acknowledge(Numbered<C> request, @Nullable Numbered<R> result) {
        if (result == null || result.number() != request.number()) {
            cluster.violated(Invariant.CERTAINTY, "request " + request.number() + " got the result " + result);
        } else if (request.value() != null) {
            ledger.onAcknowledged(request.number());
        }
    }

    private void recordFailure(int operation, boolean certain) {
        if (certain) {
            history.failed(operation, cluster.time().toNanos());
        } else {
            history.unknown(operation, cluster.time().toNanos());
        }
    }

    private static boolean isCertain(RaftException failure) {
        return failure.certainty() != RaftException.Certainty.UNKNOWN;
    }
}
