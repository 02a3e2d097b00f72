package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.internal.foundation.extension.LeveledCodec;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.model.Request;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Encodes requests as {@link StoreMessageEnvelope}s. Logs store the encoded requests, so the number that identifies a
 * kind of request must never change its meaning. See {@link RequestFormatVersionTable}.
 */
final class RequestCodec implements LeveledCodec<Request> {
    static final int WRITE = 1;
    static final int GRANT = 2;
    static final int RENEW = 3;
    static final int REVOKE = 4;
    static final int AGE = 5;
    static final int COMPACT = 6;
    static final int BEGIN = 7;
    static final int SET_LIMITS = 8;
    static final int ADVERTISE = 9;
    static final int READ = 32;
    static final int PAGE = 33;
    static final int INSPECT = 34;
    static final int STATUS = 35;
    static final int AWAIT_TURN = 36;
    static final int AWAIT_CHANGES = 37;

    private final StoreRequestSchema schema;

    RequestCodec(StoreRequestSchema schema) {
        this.schema = schema;
    }

    @Override
    public int levelOf(Request request) {
        if (schema.highestLevel() == RequestFormatVersionTable.FIRST) {
            return 0;
        }
        StoreMessageEnvelope message = wrap(request);
        int level = schema.scan(message.kind, message.encode()).level();
        return level == RequestFormatVersionTable.FIRST ? 0 : level;
    }

    @Override
    public byte[] encode(Request request) {
        byte[] bytes = SingleKeyCodec.encode(request);
        return bytes != null ? bytes : wrap(request).encode();
    }

    private static StoreMessageEnvelope wrap(Request request) {
        return request instanceof Request.Command command ? wrap(command) : wrap((Request.Question) request);
    }

    private static StoreMessageEnvelope wrap(Request.Command command) {
        if (command instanceof Request.Write write) {
            return new StoreMessageEnvelope(WRITE).with(write.txn());
        } else if (command instanceof Request.Grant grant) {
            return new StoreMessageEnvelope(GRANT, grant.id(), grant.ttlMillis());
        } else if (command instanceof Request.Renew renew) {
            return new StoreMessageEnvelope(RENEW, renew.id());
        } else if (command instanceof Request.Revoke revoke) {
            return new StoreMessageEnvelope(REVOKE, revoke.id());
        } else if (command instanceof Request.Age age) {
            StoreMessageEnvelope message = new StoreMessageEnvelope(AGE);
            age.leases()
                    .forEach(each -> Collections.addAll(message.numbers, each.id(), each.stamp(), each.passedMillis()));
            return message;
        } else if (command instanceof Request.Compact compact) {
            return new StoreMessageEnvelope(COMPACT, compact.revision());
        } else if (command instanceof Request.Begin begin) {
            // PostRestoreRevisionEntryBuilder in the framework module also writes and parses the BEGIN command. If you
            // change this encoding, change that class too.
            return new StoreMessageEnvelope(BEGIN, begin.clusterId());
        } else if (command instanceof Request.SetLimits change) {
            return new StoreMessageEnvelope(
                    SET_LIMITS, change.limits().liveBytes(), change.limits().historyBytes());
        }
        Request.Advertise advertise = (Request.Advertise) command;
        StoreMessageEnvelope message =
                new StoreMessageEnvelope(ADVERTISE, advertise.member()).with(ByteString.copyFromUtf8(advertise.text()));
        message.numbers.addAll(advertise.members());
        return message;
    }

    private static StoreMessageEnvelope wrap(Request.Question question) {
        if (question instanceof Request.Read read) {
            return new StoreMessageEnvelope(READ).with(read.txn());
        } else if (question instanceof Request.Page page) {
            return new StoreMessageEnvelope(PAGE).with(Op.all(page.get()));
        } else if (question instanceof Request.Inspect inspect) {
            return new StoreMessageEnvelope(INSPECT, inspect.id(), inspect.withKeys() ? 1 : 0);
        } else if (question instanceof Request.AwaitTurn turn) {
            return new StoreMessageEnvelope(AWAIT_TURN, turn.createRevision())
                    .with(turn.queue().key(), turn.queue().end(), turn.key());
        } else if (question instanceof Request.AwaitChanges changes) {
            Request.Cursor from = changes.from();
            return new StoreMessageEnvelope(AWAIT_CHANGES, from.clusterId(), from.revision(), from.skip())
                    .with(changes.span().key(), changes.span().end());
        }
        return new StoreMessageEnvelope(STATUS);
    }

    @Override
    public Request decode(byte[] bytes) {
        Request request = SingleKeyCodec.decodeRequest(bytes);
        if (request != null) {
            return request;
        }
        StoreMessageEnvelope in = StoreMessageEnvelope.decode(bytes);
        Request known = read(in);
        String unknown = schema.scan(in.kind, bytes).unknown();
        return unknown == null ? known : new Request.Partial(known, unknown);
    }

    private static Request read(StoreMessageEnvelope in) {
        return switch (in.kind == (int) in.kind ? (int) in.kind : 0) {
            case WRITE -> new Request.Write(in.present(in.txn, "transaction"));
            case GRANT -> new Request.Grant(in.number(0), in.number(1));
            case RENEW -> new Request.Renew(in.number(0));
            case REVOKE -> new Request.Revoke(in.number(0));
            case AGE -> readAge(in);
            case COMPACT -> new Request.Compact(in.number(0));
            case BEGIN -> new Request.Begin(in.number(0));
            case SET_LIMITS -> new Request.SetLimits(new StoreLimits(in.number(0), in.number(1)));
            case ADVERTISE ->
                new Request.Advertise(
                        in.number(0),
                        in.bytes(0).toStringUtf8(),
                        List.copyOf(in.numbers.subList(1, in.numbers.size())));
            case READ -> new Request.Read(in.present(in.txn, "transaction"));
            case PAGE -> readPage(in);
            case INSPECT -> new Request.Inspect(in.number(0), in.number(1) != 0);
            case STATUS -> new Request.Status();
            case AWAIT_TURN -> new Request.AwaitTurn(new Span(in.bytes(0), in.bytes(1)), in.bytes(2), in.number(0));
            case AWAIT_CHANGES ->
                new Request.AwaitChanges(
                        new Span(in.bytes(0), in.bytes(1)),
                        new Request.Cursor(in.number(0), in.number(1), in.number(2)));
            default -> throw in.unknownKind();
        };
    }

    private static Request readAge(StoreMessageEnvelope in) {
        List<Request.Aging> leases = new ArrayList<>();
        for (int i = 0; i < in.numbers.size(); i += 3) {
            leases.add(new Request.Aging(in.number(i), in.number(i + 1), in.number(i + 2)));
        }
        return new Request.Age(leases);
    }

    private static Request readPage(StoreMessageEnvelope in) {
        List<Op> operations = in.present(in.txn, "transaction").success();
        return new Request.Page(in.present(
                !operations.isEmpty() && operations.get(0) instanceof Op.Get get ? get : null, "read"));
    }
}
