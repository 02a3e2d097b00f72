package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.internal.foundation.extension.InlineCodec;
import dev.coracle.store.Lease;
import dev.coracle.store.Result;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;

/**
 * Encodes replies as {@link StoreMessageEnvelope}s. Client sessions store the encoded replies, so the number that
 * identifies a kind of reply must never change its meaning.
 */
final class ReplyCodec implements InlineCodec<StoreResponse> {
    private static final int REFUSED = 1;
    private static final int DONE = 2;
    static final int RAN = 3;
    private static final int LEASE = 4;
    private static final int STATUS = 5;
    private static final int TURN = 6;
    private static final int CHANGES = 7;

    @Override
    public byte[] encode(StoreResponse reply) {
        byte[] bytes = reply instanceof StoreResponse.Ran ran ? SingleKeyCodec.encode(ran) : null;
        return bytes != null ? bytes : wrap(reply).encode();
    }

    static StoreMessageEnvelope wrap(StoreResponse reply) {
        if (reply instanceof StoreResponse.Ran ran) {
            StoreMessageEnvelope message = new StoreMessageEnvelope(RAN, ran.clusterId());
            message.result = ran.result();
            return message;
        } else if (reply instanceof StoreResponse.Refused refused) {
            return new StoreMessageEnvelope(REFUSED, Wire.numberOf(refused.kind()))
                    .with(ByteString.copyFromUtf8(refused.text()));
        } else if (reply instanceof StoreResponse.Done done) {
            return new StoreMessageEnvelope(DONE, done.revision());
        } else if (reply instanceof StoreResponse.OfLease of) {
            Lease lease = of.lease();
            StoreMessageEnvelope message = new StoreMessageEnvelope(
                    LEASE,
                    of.clusterId(),
                    of.revision(),
                    lease.id(),
                    lease.ttl().toMillis(),
                    lease.remaining().toMillis());
            message.bytes.addAll(lease.keys());
            return message;
        } else if (reply instanceof StoreResponse.Status of) {
            StoreStatus status = of.status();
            return new StoreMessageEnvelope(
                    STATUS,
                    status.revision(),
                    status.compactedRevision(),
                    status.keys(),
                    status.leases(),
                    status.liveBytes(),
                    status.historyBytes(),
                    status.limits().liveBytes(),
                    status.limits().historyBytes());
        } else if (reply instanceof StoreResponse.Changes changes) {
            Request.Cursor next = changes.next();
            StoreMessageEnvelope message =
                    new StoreMessageEnvelope(CHANGES, next.clusterId(), next.revision(), next.skip());
            message.events.addAll(changes.events());
            return message;
        }
        return new StoreMessageEnvelope(TURN, Wire.numberOf((StoreResponse.Turn) reply));
    }

    @Override
    public StoreResponse decode(byte[] bytes) {
        StoreResponse reply = SingleKeyCodec.decodeReply(bytes);
        return reply != null ? reply : read(StoreMessageEnvelope.decode(bytes));
    }

    private static StoreResponse read(StoreMessageEnvelope in) {
        return switch (in.kind == (int) in.kind ? (int) in.kind : 0) {
            case REFUSED ->
                new StoreResponse.Refused(readKind(in.number(0)), in.bytes(0).toStringUtf8());
            case DONE -> new StoreResponse.Done(in.number(0));
            case RAN -> new StoreResponse.Ran(in.number(0), (Result.Txn) in.present(in.result, "result"));
            case LEASE ->
                new StoreResponse.OfLease(
                        in.number(0),
                        in.number(1),
                        new Lease(
                                in.number(2),
                                Duration.ofMillis(in.number(3)),
                                Duration.ofMillis(in.number(4)),
                                in.bytes));
            case STATUS ->
                new StoreResponse.Status(new StoreStatus(
                        in.number(0),
                        in.number(1),
                        in.number(2),
                        in.number(3),
                        in.number(4),
                        in.number(5),
                        new StoreLimits(in.number(6), in.number(7))));
            case TURN -> in.constant(0, StoreResponse.Turn.values());
            case CHANGES ->
                new StoreResponse.Changes(in.events, new Request.Cursor(in.number(0), in.number(1), in.number(2)));
            default -> throw in.unknownKind();
        };
    }

    /** Decodes the reason for a refusal. A reason that only newer members know becomes {@code INVALID}. */
    private static StoreException.Kind readKind(long number) {
        StoreException.Kind[] kinds = StoreException.Kind.values();
        return number >= 0 && number < kinds.length ? kinds[(int) number] : StoreException.Kind.INVALID;
    }
}
