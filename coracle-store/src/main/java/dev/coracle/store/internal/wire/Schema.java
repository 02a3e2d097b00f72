package dev.coracle.store.internal.wire;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;
import dev.coracle.raft.Check;
import dev.coracle.store.internal.model.Validation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A description of the requests' bytes, with the level of each field. It finds what the codecs skip, since those also read
 * etcd's API. {@link Levels} fills it, and it does not change afterwards.
 */
final class Schema {
    /** Each nested transaction takes two messages. {@link Validation} refuses what is deeper. */
    private static final int MAX_DEPTH = 2 * (Validation.MAX_OPERATIONS + 1);

    static final int ANY = Integer.MAX_VALUE;

    /**
     * What a field may hold from a level on. A later level extends a field with another {@code Field} of the same number.
     *
     * @param most how often it may occur; packed numbers count singly
     * @param constants how many constants its enum has; 0 if it is no enum
     * @param message the name of the message in it; null if it holds none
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
     * The result of a scan.
     *
     * @param level the highest level among the known fields
     * @param unknown names the first thing that no level has; null if there is none
     */
    record Found(int level, @Nullable String unknown) {}

    /** The fields of each message, in ascending order of their levels. */
    private final Map<String, List<Field>> messages = new LinkedHashMap<>();

    private final Map<Long, String> requests = new LinkedHashMap<>();
    private int highestLevel;

    /** Begins a level, to which the following calls add. */
    Schema level(int level) {
        Check.that(level > highestLevel, "level %d follows %d", level, highestLevel);
        highestLevel = level;
        return this;
    }

    /** Adds a kind of request, with the fields of its {@link Envelope}. */
    Schema request(long kind, String name, Field... fields) {
        requests.put(kind, name);
        return message(name, Field.value(Envelope.KIND)).message(name, fields);
    }

    /** Adds fields to a message or request. */
    Schema message(String name, Field... fields) {
        List<Field> all = messages.computeIfAbsent(name, unused -> new ArrayList<>());
        for (Field field : fields) {
            all.add(new Field(highestLevel, field.number, field.most, field.constants, field.message));
        }
        return this;
    }

    int highestLevel() {
        return highestLevel;
    }

    Map<String, List<Field>> messages() {
        return Collections.unmodifiableMap(messages);
    }

    /** Scans the bytes of a request of a kind. It throws nothing, so it cannot stop a member that applies the request. */
    Found scan(long kind, byte[] bytes) {
        String name = requests.get(kind);
        if (name == null) {
            return new Found(highestLevel, "kind " + kind);
        }
        Scan scan = new Scan(name);
        try {
            scan.decode(bytes);
        } catch (CodecException e) {
            scan.unknown("an unreadable field (" + e.getMessage() + ")");
        }
        return new Found(scan.level, scan.unknown);
    }

    /** One pass over one request. It is a codec only to get a reader. */
    private final class Scan extends Codec<Boolean> {
        /** The message that {@link #read} is called for next. */
        private String next;

        private int depth;
        private int level;
        private @Nullable String unknown;

        Scan(String request) {
            super(Presence.IMPLICIT);
            next = request;
        }

        @Override
        protected void write(Boolean value, ProtobufWriter out) {
            throw Check.unreachable("a scan only reads");
        }

        @Override
        protected Boolean read(ProtobufReader in) throws CodecException {
            String name = next;
            List<Field> fields = messages.getOrDefault(name, List.of());
            int[] counts = new int[fields.size()];
            for (int number = in.next(); number != 0; number = in.next()) {
                int first = 0;
                while (first < counts.length && fields.get(first).number != number) {
                    first++;
                }
                if (first == counts.length) {
                    unknown("field " + number + " of " + name);
                    in.skip();
                    continue;
                }
                Field field = fields.get(first);
                long constant = 0;
                if (depth == 0 && number == Envelope.NUMBERS) {
                    List<Long> numbers = new ArrayList<>();
                    in.uint64s(numbers, name);
                    counts[first] += numbers.size();
                } else {
                    counts[first]++;
                    constant = readValue(in, field, name);
                }
                noteLevel(name, fields, number, counts[first], constant);
            }
            return true;
        }

        /** Returns the number of an enum's constant, and otherwise 0. */
        private long readValue(ProtobufReader in, Field field, String name) throws CodecException {
            if (field.constants > 0) {
                return in.uint64(name);
            }
            if (field.message == null) {
                in.skip();
            } else if (++depth > MAX_DEPTH) {
                throw in.malformed(name, "it is nested too deeply");
            } else {
                next = field.message;
                in.message(this, name);
                depth--;
            }
            return 0;
        }

        private void noteLevel(String name, List<Field> fields, int number, int count, long constant) {
            for (Field field : fields) {
                if (field.number == number
                        && count <= field.most
                        && (constant == 0 || Long.compareUnsigned(constant, field.constants) < 0)) {
                    level = Math.max(level, field.level);
                    return;
                }
            }
            unknown((count > 1 ? "value " + count : "constant " + constant) + " in field " + number + " of " + name);
        }

        void unknown(String what) {
            unknown = unknown == null ? what : unknown;
        }
    }
}
