package dev.coracle.internal.requests.rpc;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The RPCs that a member of one group serves, with their handlers. The root group's table also has the RPCs of the
 * process and of the host. All handlers are registered before the first call arrives.
 */
public final class RpcTable {
    /** Handles a request on a thread of the transport, and so must not block. If it throws, it must not have responded. */
    public interface Handler<Q, R> {
        void handle(Q request, RpcResponder<R> responder) throws MalformedException;
    }

    /** A handler that also sees the caller's ID, or 0 for a client, and applies the RPC's formats itself. */
    public interface EncodedHandler {
        void handle(long from, ByteReader request, Responder responder) throws MalformedException;
    }

    private record Row(Rpc<?, ?> rpc, EncodedHandler handler) {}

    /** Stands for any number that the table does not have. Only members may send it. */
    private static final Row UNKNOWN =
            new Row(Rpc.of(0, Role.MEMBER, Purpose.OPERATION, NOTHING, NOTHING), (from, in, responder) -> {
                throw new MalformedException("kind", "it is not known here");
            });

    private static final long MAX_TIMEOUT_NANOS = TimeUnit.HOURS.toNanos(1);

    private final long ownId;
    private Row[] rows = {};

    public RpcTable(long ownId) {
        this.ownId = ownId;
    }

    /** Returns the time to allow for a request whose caller waits for the given time. */
    public static long allowedNanos(long leftNanos) {
        return Math.max(1, Math.min(leftNanos, MAX_TIMEOUT_NANOS));
    }

    public <Q, R> void on(Rpc<Q, R> rpc, Handler<Q, R> handler) {
        onEncoded(rpc, (from, in, responder) -> {
            Q request = rpc.request().read(in);
            Long receiver = request instanceof AddressedRequest addressed ? addressed.receiver() : null;
            if (receiver == null || receiver == RawNode.NONE || receiver == ownId) {
                handler.handle(request, new RpcResponder<>(rpc.response(), responder));
            } else {
                responder.unknown(AddressedRequest.mistaken(ownId));
            }
        });
    }

    public void onEncoded(Rpc<?, ?> rpc, EncodedHandler handler) {
        int number = rpc.number();
        if (row(number).rpc.number() != 0) {
            throw new IllegalStateException("the RPC " + number + " already has a handler");
        }
        rows = Arrays.copyOf(rows, Math.max(rows.length, number + 1));
        rows[number] = new Row(rpc, handler);
    }

    /** Returns the RPC with the given number. For an unknown number, returns an RPC that only members may call. */
    public Rpc<?, ?> find(int number) {
        return row(number).rpc;
    }

    /** Passes a call to its handler, or refuses it if it is invalid. */
    public void handle(long from, int number, byte[] request, Responder responder) {
        try {
            row(number).handler.handle(from, new ByteReader(request), responder);
        } catch (MalformedException | IllegalArgumentException e) {
            responder.refuse("request of kind " + number + ": " + e.getMessage());
        }
    }

    private Row row(int number) {
        Row row = number >= 0 && number < rows.length ? rows[number] : null;
        return row == null ? UNKNOWN : row;
    }
}
