package dev.coracle.store.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.raft.Check;
import dev.coracle.store.internal.model.StoreRequestValidator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Describes the wire format of requests, including the format level (format version) that introduced each field. The
 * schema is used to detect unknown fields. The codecs cannot do that, because they also serve etcd's API, where unknown
 * fields must be skipped. {@link RequestFormatVersionTable} builds the schema, and it does not change afterward.
 */
final class StoreRequestSchema {
    /**
     * The maximum nesting depth of protobuf messages. Each nested transaction adds two levels.
     * {@link StoreRequestValidator} refuses deeper requests.
     */
    private static final int MAX_DEPTH = 2 * (StoreRequestValidator.MAX_OPERATIONS + 1);

    static final int ANY = Integer.MAX_VALUE;

    /**
     * The definition of a protobuf field, valid from the format version {@code level} on. If a later version allows
     * more values for the field, it adds another {@code Field} with the same field number.
     *
     * @param most how often the field may occur in a message; each element of a packed list counts as one occurrence
     * @param constants the number of constants if the field is an enum, and otherwise 0
     * @param message the name of the nested message, or null if the field is not a message
     */
    record Field(
            int level,
            int number,
            int most,
            int constants,
            @Nullable String message) {
        static Field value(int number) {
            return repeated(number, 1);
        }

        static Field repeated(int number, int most) {
            return new Field(0, number, most, 0, null);
        }

        static Field constant(int number, int constants) {
            return new Field(0, number, 1, constants, null);
        }

        static Field nested(int number, int most, String message) {
            return new Field(0, number, most, 0, message);
        }
    }

    /**
     * The result of scanning a request.
     *
     * @param level the lowest format version that supports all recognized fields of the request
     * @param unknown a description of the first field or value that no known format version defines, or null if there
     *     is none
     */
    record Found(int level, @Nullable String unknown) {}

    /** A message type. It has a lookup table of its fields for speed, since every member scans every request. */
    private static final class Message {
        final String name;

        /** The field declarations, in ascending order of format level. */
        final List<Field> fields = new ArrayList<>();

        private @Nullable Slot[] byNumber = {};

        Message(String name) {
            this.name = name;
        }

        void add(Field field, @Nullable Message nested) {
            byNumber = Arrays.copyOf(byNumber, Math.max(byNumber.length, field.number + 1));
            Slot slot = byNumber[field.number];
            if (slot == null) {
                byNumber[field.number] = new Slot(fields.size(), field, nested);
            }
            fields.add(field);
        }

        @Nullable
        Slot slotOf(int number) {
            return number < byNumber.length ? byNumber[number] : null;
        }
    }

    /**
     * An entry in a message type's lookup table, which is indexed by field number. If several format versions declare
     * the same number, the entry holds the first declaration.
     *
     * @param position the declaration's index in the message's list of fields
     */
    private record Slot(int position, Field field, @Nullable Message nested) {}

    private final Map<String, Message> messages = new LinkedHashMap<>();
    private final Map<Long, Message> requests = new LinkedHashMap<>();
    private int highestLevel;

    /** Starts the definitions of a level. Fields that are added after this call belong to that version. */
    StoreRequestSchema level(int level) {
        Check.that(level > highestLevel, "level %d follows %d", level, highestLevel);
        highestLevel = level;
        return this;
    }

    /** Adds a kind of request, with the fields of its {@link StoreMessageEnvelope}. */
    StoreRequestSchema request(long kind, String name, Field... fields) {
        requests.put(kind, named(name));
        return message(name, Field.value(StoreMessageEnvelope.KIND)).message(name, fields);
    }

    /** Adds fields to a message or request. */
    StoreRequestSchema message(String name, Field... fields) {
        Message message = named(name);
        for (Field field : fields) {
            message.add(
                    new Field(highestLevel, field.number, field.most, field.constants, field.message),
                    field.message == null ? null : named(field.message));
        }
        return this;
    }

    private Message named(String name) {
        return messages.computeIfAbsent(name, Message::new);
    }

    int highestLevel() {
        return highestLevel;
    }

    Map<String, List<Field>> messages() {
        Map<String, List<Field>> fields = new LinkedHashMap<>();
        messages.forEach((name, message) -> fields.put(name, List.copyOf(message.fields)));
        return fields;
    }

    /**
     * Scans an encoded request for the data format version that it needs, and for unknown fields. Never throws, so it
     * cannot stop a member that applies the request.
     */
    Found scan(long kind, byte[] bytes) {
        Message request = requests.get(kind);
        if (request == null) {
            return new Found(highestLevel, "kind " + kind);
        }
        Scan scan = new Scan(request);
        try {
            scan.decode(bytes);
        } catch (CodecException e) {
            scan.unknown("an unreadable field (" + e.getMessage() + ")");
        }
        return new Found(scan.level, scan.unknown);
    }

    /** One scan of one request. It extends {@code ProtobufCodec} only to get access to a protobuf reader. */
    private static final class Scan extends ProtobufCodec<Boolean> {
        /**
         * The type of the protobuf message that {@link #read} will scan next. It is a field because {@code read} cannot
         * take an extra parameter.
         */
        private Message next;

        private int depth;
        private int level;
        private @Nullable String unknown;

        Scan(Message request) {
            super(Presence.IMPLICIT);
            next = request;
        }

        @Override
        protected void write(Boolean value, ProtobufWriter out) {
            throw Check.unreachable("a scan only reads");
        }

        @Override
        protected Boolean read(ProtobufReader in) throws CodecException {
            Message message = next;
            int[] counts = new int[message.fields.size()];
            for (int number = in.next(); number != 0; number = in.next()) {
                Slot slot = message.slotOf(number);
                if (slot == null) {
                    unknown("field " + number + " of " + message.name);
                    in.skip();
                    continue;
                }
                long constant = 0;
                if (depth == 0 && number == StoreMessageEnvelope.NUMBERS) {
                    List<Long> numbers = new ArrayList<>();
                    in.uint64s(numbers, message.name);
                    counts[slot.position] += numbers.size();
                } else {
                    counts[slot.position]++;
                    constant = readValue(in, slot, message.name);
                }
                noteLevel(message, slot, counts[slot.position], constant);
            }
            return true;
        }

        /** Reads a field's value. Returns the constant's number if the field is an enum, and otherwise 0. */
        private long readValue(ProtobufReader in, Slot slot, String name) throws CodecException {
            if (slot.field.constants > 0) {
                return in.uint64(name);
            }
            if (slot.nested == null) {
                in.skip();
            } else if (++depth > MAX_DEPTH) {
                throw in.malformed(name, "it is nested too deeply");
            } else {
                next = slot.nested;
                in.message(this, name);
                depth--;
            }
            return 0;
        }

        private void noteLevel(Message message, Slot slot, int count, long constant) {
            int number = slot.field.number;
            for (int i = slot.position; i < message.fields.size(); i++) {
                Field field = message.fields.get(i);
                if (field.number == number
                        && count <= field.most
                        && (constant == 0 || Long.compareUnsigned(constant, field.constants) < 0)) {
                    level = Math.max(level, field.level);
                    return;
                }
            }
            unknown((count > 1 ? "value " + count : "constant " + constant) + " in field " + number + " of "
                    + message.name);
        }

        void unknown(String what) {
            unknown = unknown == null ? what : unknown;
        }
    }
}
