package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.store.Event;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The protobuf message that carries every request and reply. Its {@code kind} determines which other fields are
 * present, and what its numbers mean.
 */
final class StoreMessageEnvelope {
    static final int KIND = 1;
    static final int NUMBERS = 2;
    static final int BYTES = 3;
    static final int TXN = 4;
    static final int RESULT = 5;

    long kind;
    final List<Long> numbers = new ArrayList<>(0);
    final List<ByteString> bytes = new ArrayList<>(0);
    final List<Event> events = new ArrayList<>(0);
    Op.@Nullable Txn txn;

    @Nullable
    Result result;

    private StoreMessageEnvelope() {}

    StoreMessageEnvelope(int kind, long... numbers) {
        this.kind = kind;
        for (long number : numbers) {
            this.numbers.add(number);
        }
    }

    StoreMessageEnvelope with(ByteString... values) {
        Collections.addAll(bytes, values);
        return this;
    }

    StoreMessageEnvelope with(Op.Txn value) {
        txn = value;
        return this;
    }

    long number(int position) {
        return present(position < numbers.size() ? numbers.get(position) : null, "numbers");
    }

    ByteString bytes(int position) {
        return present(position < bytes.size() ? bytes.get(position) : null, "bytes");
    }

    /**
     * Reads the number at the given position in this message's list of numbers, and returns the enum constant with that
     * ordinal.
     */
    <E> E constant(int position, E[] constants) {
        long number = number(position);
        return present(number >= 0 && number < constants.length ? constants[(int) number] : null, "constant");
    }

    <T> T present(@Nullable T value, String field) {
        if (value == null) {
            throw new IllegalArgumentException("the store's message of kind " + kind + " lacks its " + field);
        }
        return value;
    }

    IllegalArgumentException unknownKind() {
        return new IllegalArgumentException("kind: " + kind
                + " is not a message of this version of the store; is the other side a store, and not newer?");
    }

    byte[] encode() {
        return CODEC.encode(this);
    }

    static StoreMessageEnvelope decode(byte[] bytes) {
        try {
            return CODEC.decode(bytes);
        } catch (CodecException e) {
            throw new IllegalArgumentException("this is not a message of a store: " + e.getMessage(), e);
        }
    }

    /**
     * The protobuf codec for the envelope. Unlike a proto3 codec, it does not omit empty byte strings, because a byte
     * string's position in the list determines its meaning.
     */
    private static final ProtobufCodec<StoreMessageEnvelope> CODEC = new ProtobufCodec<>(Presence.EXPLICIT) {
        @Override
        protected void write(StoreMessageEnvelope message, ProtobufWriter out) throws IOException {
            out.uint64(KIND, message.kind);
            out.uint64s(NUMBERS, message.numbers);
            for (ByteString value : message.bytes) {
                ByteStringField.write(out, BYTES, value);
            }
            if (message.txn != null) {
                out.message(TXN, EtcdOperationCodec.TXN, message.txn);
            }
            if (message.result != null) {
                out.message(RESULT, EtcdResultCodec.TXN, message.result);
            }
            for (Event event : message.events) {
                out.message(6, EtcdResultCodec.EVENT, event);
            }
        }

        @Override
        protected StoreMessageEnvelope read(ProtobufReader in) throws CodecException {
            StoreMessageEnvelope message = new StoreMessageEnvelope();
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case KIND -> message.kind = in.uint64("kind");
                    case NUMBERS -> in.uint64s(message.numbers, "numbers");
                    case BYTES -> message.bytes.add(ByteStringField.read(in, "bytes"));
                    case TXN -> message.txn = in.message(EtcdOperationCodec.TXN, "txn");
                    case RESULT -> message.result = in.message(EtcdResultCodec.TXN, "result");
                    case 6 -> message.events.add(in.message(EtcdResultCodec.EVENT, "events"));
                    default -> in.skip();
                }
            }
            return message;
        }
    };
}
