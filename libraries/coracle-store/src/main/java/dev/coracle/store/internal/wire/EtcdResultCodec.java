package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Result;
import dev.coracle.store.internal.model.StoreRequestValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Encodes the results of operations as etcd's protobuf responses. */
public final class EtcdResultCodec {
    private static final int OP_ADD = 1000;

    public static final ProtobufCodec<KeyValue> ENTRY = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(KeyValue entry, ProtobufWriter out) throws IOException {
            ByteStringField.write(out, 1, entry.key());
            out.int64(2, entry.createRevision());
            out.int64(3, entry.modRevision());
            out.int64(4, entry.version());
            ByteStringField.write(out, 5, entry.value());
            out.int64(6, entry.lease());
        }

        @Override
        protected KeyValue read(ProtobufReader in) throws CodecException {
            ByteString key = ByteString.EMPTY;
            ByteString value = ByteString.EMPTY;
            long created = 0;
            long modified = 0;
            long version = 0;
            long lease = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> key = ByteStringField.read(in, "KeyValue.key");
                    case 2 -> created = in.int64("KeyValue.create_revision");
                    case 3 -> modified = in.int64("KeyValue.mod_revision");
                    case 4 -> version = in.int64("KeyValue.version");
                    case 5 -> value = ByteStringField.read(in, "KeyValue.value");
                    case 6 -> lease = in.int64("KeyValue.lease");
                    default -> in.skip();
                }
            }
            return new KeyValue(key, value, created, modified, version, lease);
        }
    };

    public static final ProtobufCodec<Event> EVENT = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Event event, ProtobufWriter out) throws IOException {
            out.bool(1, event.isDeletion());
            out.message(2, ENTRY, event.entry());
            if (event.previous() != null) {
                out.message(3, ENTRY, event.previous());
            }
        }

        @Override
        protected Event read(ProtobufReader in) throws CodecException {
            KeyValue entry = null;
            KeyValue previous = null;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 2 -> entry = in.message(ENTRY, "Event.kv");
                    case 3 -> previous = in.message(ENTRY, "Event.prev_kv");
                    default -> in.skip();
                }
            }
            return new Event(Wire.required(entry, in, "Event.kv"), previous);
        }
    };

    /** The codec of a {@code ResponseHeader} that has only a revision. */
    private static final ProtobufCodec<Long> REVISION = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Long revision, ProtobufWriter out) throws IOException {
            out.int64(3, revision);
        }

        @Override
        protected Long read(ProtobufReader in) throws CodecException {
            long revision = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                if (number == 3) {
                    revision = in.int64("ResponseHeader.revision");
                } else {
                    in.skip();
                }
            }
            return revision;
        }
    };

    /** The codec of a {@code TxnResponse}. */
    static final ProtobufCodec<Result> TXN = new ResponseCodec(4, 0);

    private EtcdResultCodec() {}

    /** Writes all fields of a result's etcd response except its header. */
    public static void writeBody(Result result, ProtobufWriter out) throws IOException {
        if (result instanceof Result.Get get) {
            writeEntries(2, get.entries(), out);
            out.bool(3, get.more());
            out.int64(4, get.count());
        } else if (result instanceof Result.Put put && put.previous() != null) {
            out.message(2, ENTRY, put.previous());
        } else if (result instanceof Result.Delete delete) {
            out.int64(2, delete.count());
            writeEntries(3, delete.previous(), out);
        } else if (result instanceof Result.Add add) {
            out.int64(2, add.value());
        } else if (result instanceof Result.Txn txn) {
            out.bool(2, txn.succeeded());
            for (Result inner : txn.results()) {
                out.message(3, OPERATION, inner);
            }
        }
    }

    private static void writeEntries(int number, List<KeyValue> entries, ProtobufWriter out) throws IOException {
        for (KeyValue entry : entries) {
            out.message(number, ENTRY, entry);
        }
    }

    private static final ProtobufCodec<Result> OPERATION = new OperationCodec(0);

    /** The codec of a {@code ResponseOp}, in which the field number identifies the kind of result. */
    private static final class OperationCodec extends ProtobufCodec<Result> {
        private final int depth;

        OperationCodec(int depth) {
            super(Presence.IMPLICIT);
            this.depth = depth;
        }

        @Override
        protected void write(Result result, ProtobufWriter out) throws IOException {
            out.message(fieldOf(result), TXN, result);
        }

        private static int fieldOf(Result result) {
            if (result instanceof Result.Get) {
                return 1;
            } else if (result instanceof Result.Put) {
                return 2;
            } else if (result instanceof Result.Delete) {
                return 3;
            }
            return result instanceof Result.Txn ? 4 : OP_ADD;
        }

        @Override
        protected Result read(ProtobufReader in) throws CodecException {
            if (depth > StoreRequestValidator.MAX_OPERATIONS) {
                throw in.malformed("ResponseOp", "more than " + StoreRequestValidator.MAX_OPERATIONS + " levels");
            }
            Result result = null;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1, 2, 3, 4, OP_ADD ->
                        result = in.message(new ResponseCodec(number, depth + 1), "ResponseOp.response");
                    default -> in.skip();
                }
            }
            return Wire.required(result, in, "ResponseOp.response");
        }
    }

    /**
     * A codec for etcd's responses to key operations. It writes any kind of response, but reads only the kind that is
     * passed to the constructor. {@code kind} is that response's field number in etcd's {@code ResponseOp} message.
     */
    private static final class ResponseCodec extends ProtobufCodec<Result> {
        private final int kind;
        private final int depth;

        ResponseCodec(int kind, int depth) {
            super(Presence.IMPLICIT);
            this.kind = kind;
            this.depth = depth;
        }

        @Override
        protected void write(Result result, ProtobufWriter out) throws IOException {
            out.message(1, REVISION, result.revision());
            writeBody(result, out);
        }

        @Override
        protected Result read(ProtobufReader in) throws CodecException {
            int entriesField = kind == 3 ? 3 : 2;
            long revision = 0;
            long[] numbers = new long[5];
            List<KeyValue> entries = new ArrayList<>();
            List<Result> results = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                if (number == 1) {
                    revision = in.message(REVISION, "response.header");
                } else if (kind <= 3 && number == entriesField) {
                    entries.add(in.message(ENTRY, "response.kvs"));
                } else if (kind == 4 && number == 3) {
                    results.add(in.message(new OperationCodec(depth), "TxnResponse.responses"));
                } else if (number < numbers.length) {
                    numbers[number] = in.int64("response's number");
                } else {
                    in.skip();
                }
            }
            return switch (kind) {
                case 1 -> new Result.Get(revision, entries, numbers[4], numbers[3] != 0);
                case 2 -> new Result.Put(revision, entries.isEmpty() ? null : entries.get(0));
                case 3 -> new Result.Delete(revision, numbers[2], entries);
                case 4 -> new Result.Txn(revision, numbers[2] != 0, results);
                default -> new Result.Add(revision, numbers[2]);
            };
        }
    }
}
