package dev.coracle.testkit.internal.world;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.raft.Bytes;
import dev.coracle.testkit.internal.base.EventQueue;
import dev.coracle.testkit.internal.base.SimulatedBugError;
import dev.coracle.testkit.internal.world.SimulatedNetworkLinks.Port;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates remote calls, each of which travels as one request and one response. As in production, a caller that has
 * received a response also opens a {@link SimulatedRpcConnection}, which carries its later commands and queries until the
 * connection breaks.
 */
final class SimulatedRemoteCalls {
    /** The simulated connection timeout: the time after which a caller notices that the data it sends is being lost. */
    static final long CONNECT_NANOS = 2_000_000_000L;

    /** The type code of the RPC that delivers messages to a group. */
    private static final int DELIVER = 81;

    /**
     * A call that still awaits its response, or an open connection.
     *
     * @param breakAfter makes the caller notice, after a delay, that its connection has broken
     */
    private record Open(SimProcess caller, String address, LongConsumer breakAfter) {}

    private final EventQueue events;
    private final SimulatedNetworkLinks wires;
    private final Set<Open> open = new LinkedHashSet<>();

    /** The cluster IDs of the groups whose acknowledgments of delivered messages are dropped by the network. */
    private final Set<Long> losingReceipts = new LinkedHashSet<>();

    SimulatedRemoteCalls(EventQueue events, SimulatedNetworkLinks wires) {
        this.events = events;
        this.wires = wires;
    }

    /**
     * Creates an RPC caller in a process.
     *
     * @param ownCluster the ID of the cluster that calls address by default, or 0
     * @param from the member ID that calls carry as their sender, or 0
     */
    Caller caller(SimProcess process, long ownCluster, String clusterKind, long from) {
        return new ProcessCaller(process, ownCluster, clusterKind, from);
    }

    void setReceiptsLost(long clusterId, boolean areLost) {
        var unused = areLost ? losingReceipts.add(clusterId) : losingReceipts.remove(clusterId);
    }

    private boolean losesResponse(long clusterId, int kind) {
        return kind == DELIVER && losingReceipts.contains(clusterId);
    }

    /**
     * Breaks the calls and connections that match the predicate, which receives the caller's address and the member's
     * address.
     */
    void breakAll(BiPredicate<String, String> which) {
        for (Open call : List.copyOf(open)) {
            if (which.test(call.caller.host().address(), call.address)) {
                call.breakAfter.accept(wires.delay());
            }
        }
    }

    /**
     * Discards the open calls of processes that have ended. Such calls never complete, and would keep those processes
     * in memory.
     */
    void forgetEndedCallers() {
        open.removeIf(call -> call.caller.hasEnded());
    }

    /**
     * Returns the reason why a port refuses a request as addressed to another cluster, or null if the port accepts it.
     */
    static @Nullable String otherCluster(Port port, CallRequest request) {
        if (request.clusterId() != 0 && request.clusterId() != port.binding().clusterId()) {
            // The request's cluster ID is not the host's own, but may be that of a group on this host. If so, skip the
            // check of the cluster's kind (store or application), because a matching ID implies the right kind.
            return port.handlers().apply(request.clusterId()) == null ? "another cluster" : null;
        }
        Verdict ofKind = port.binding().admission().admitKind(request.clusterKind());
        return ofKind.isAccepted() ? null : ofKind.text();
    }

    /** Hands a request that has arrived to the member's handler. */
    static void serve(Port port, CallRequest request, CallHandler.Responder responder) {
        long peer = port.isHost() ? request.from() & SimulatedNetworkEndpoint.HOST_BITS : request.from();
        Verdict verdict = port.binding().admission().admitCall(peer, request.kind(), new Connection(null, null));
        if (!verdict.isAccepted()) {
            responder.refuse(verdict.text());
            return;
        }
        CallHandler handler = request.clusterId() == 0
                ? port.binding().callHandler()
                : port.handlers().apply(request.clusterId());
        if (handler == null) {
            responder.refuse("the group has left this host");
            return;
        }
        port.process().onCall(request.kind());
        try {
            handler.handle(
                    request.from(), request.kind(), request.payload().array().clone(), responder);
        } catch (RuntimeException e) {
            responder.unknown(String.valueOf(e.getMessage()));
        } catch (SimulatedBugError e) {
            // Report the Error to the receiving member as a fatal failure. The real transport does the same when an RPC
            // handler throws an Error.
            port.binding().listener().failed(e);
        }
    }

    private final class ProcessCaller implements Caller {
        private final SimProcess process;
        private final long ownCluster;
        private final String clusterKind;
        private final long from;
        private final Map<String, SimulatedRpcConnection> connections = new HashMap<>();
        private final SimulatedDnsResolver names;

        ProcessCaller(SimProcess process, long ownCluster, String clusterKind, long from) {
            this.process = process;
            this.ownCluster = ownCluster;
            this.clusterKind = clusterKind;
            this.from = from;
            names = new SimulatedDnsResolver(wires, process, connections::remove);
        }

        @Override
        public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
            return call(0, address, kind, request, timeout);
        }

        @Override
        public CompletableFuture<byte[]> call(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            return new SingleCall(this, address).send(request(clusterId, kind, request), timeout);
        }

        @Override
        public CompletableFuture<byte[]> callInBundle(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            SimulatedRpcConnection connection = losesResponse(clusterId, kind) ? null : connections.get(address);
            CompletableFuture<byte[]> answer =
                    connection == null ? null : connection.call(request(clusterId, kind, request), timeout);
            return answer == null ? call(clusterId, address, kind, request, timeout) : answer;
        }

        private CallRequest request(long clusterId, int kind, byte[] payload) {
            return new CallRequest(clusterId == 0 ? ownCluster : clusterId, from, kind, Bytes.of(payload), clusterKind);
        }

        /**
         * Opens a {@code SimulatedRpcConnection} for later requests to a member that has just responded to a call. Does
         * nothing if such a connection is already open.
         */
        void connect(String name, String address, Port port) {
            names.onAnswer(name, address, port);
            SimulatedRpcConnection existing = connections.get(name);
            if ((existing == null || !existing.isOpen()) && port.equals(wires.listening(address))) {
                SimulatedRpcConnection connection = new SimulatedRpcConnection(events, wires, process, address, port);
                connections.put(name, connection);
                Open entry = new Open(process, address, connection::breakAfter);
                open.add(entry);
                connection.whenBroken(() -> open.remove(entry));
            }
        }

        @Override
        public void close() {}
    }

    /** One request and its response, sent individually rather than in a batch. */
    private final class SingleCall {
        private final ProcessCaller caller;
        private final SimProcess process;
        private final String name;
        private final String address;
        private final CompletableFuture<byte[]> answer = new CompletableFuture<>();
        private boolean mayHaveArrived = true;
        private boolean answered;

        SingleCall(ProcessCaller caller, String name) {
            this.caller = caller;
            this.process = caller.process;
            this.name = name;
            address = caller.names.dial(name);
        }

        CompletableFuture<byte[]> send(CallRequest request, Duration timeout) {
            answered = losesResponse(request.clusterId(), request.kind());
            Open entry = new Open(process, address, this::breakAfter);
            open.add(entry);
            var unused = answer.whenComplete((response, failure) -> open.remove(entry));
            process.after(
                    timeout.toNanos(), () -> fail(CallException.Kind.DEADLINE, mayHaveArrived, "no answer in time"));
            if (wires.loses(process, address)) {
                breakAfter(CONNECT_NANOS);
                return answer;
            }
            String own = process.host().address();
            long sentNanos = events.nowNanos();
            events.after(wires.delay(own, address), () -> {
                if (!wires.wasReset(own, address, sentNanos)) {
                    arrive(request);
                }
            });
            return answer;
        }

        private void arrive(CallRequest request) {
            Port port = wires.listening(address);
            if (port == null) {
                mayHaveArrived = false;
                process.after(wires.delay(), () -> fail(CallException.Kind.UNREACHABLE, false, "connection refused"));
                return;
            }
            String other = otherCluster(port, request);
            if (other != null) {
                process.arrives(
                        wires.delay(),
                        () -> answer.completeExceptionally(CallException.otherCluster(address + ": " + other)));
                return;
            }
            wires.note(request.kind());
            wires.note(request.payload().array().length);
            port.process().arrives(0, () -> serve(port, request, responder(port)));
        }

        private CallHandler.Responder responder(Port port) {
            return new CallHandler.Responder() {
                @Override
                public void answer(byte[] response) {
                    respond(port, () -> {
                        caller.connect(name, address, port);
                        answer.complete(response);
                    });
                }

                @Override
                public void refuse(String text) {
                    respond(port, () -> fail(CallException.Kind.REFUSED, false, text));
                }

                @Override
                public void unknown(String text) {
                    respond(port, () -> fail(CallException.Kind.UNREACHABLE, true, text));
                }
            };
        }

        private void respond(Port port, Runnable end) {
            if (answered || port.process().hasEnded() || !port.process().host().hasPower()) {
                return;
            }
            answered = true;
            String own = process.host().address();
            if (wires.loses(port.process(), own)) {
                breakAfter(CONNECT_NANOS);
            } else {
                process.arrives(wires.delay(address, own), end);
            }
        }

        private void breakAfter(long nanos) {
            process.after(nanos, () -> fail(CallException.Kind.UNREACHABLE, true, "the connection broke"));
        }

        private void fail(CallException.Kind kind, boolean arrived, String text) {
            answer.completeExceptionally(new CallException(kind, arrived, address + ": " + text));
        }
    }
}
