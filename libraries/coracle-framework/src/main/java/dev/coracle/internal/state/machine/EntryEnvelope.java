package dev.coracle.internal.state.machine;

import dev.coracle.SessionId;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The data of a log entry in Coracle's native log format: one byte for the kind of entry, followed by an application
 * command or a framework command.
 */
public sealed interface EntryEnvelope {
    /** The first byte of a log entry that contains an application's command. */
    int COMMAND = 1;

    /** The first byte of a log entry that contains one of Coracle's internal commands. */
    int FRAMEWORK = 2;

    /** The first byte of a log entry that contains an application's command sent in a client session. */
    int IN_SESSION = 3;

    /**
     * The first byte of an entry that concerns effects or idempotency keys. Applying such an entry raises the minimum
     * version of the group's members to {@link OfEffects#needed}.
     */
    int EFFECTS = 4;

    /** The header size of an application command. */
    int OVERHEAD_BYTES = 1;

    /** The header size of an application command in a session. */
    int SESSION_OVERHEAD_BYTES = 1 + 4 * Long.BYTES;

    /** An encoded application command. */
    final class Command implements EntryEnvelope {
        private final byte[] payload;

        public Command(byte[] payload) {
            this.payload = payload;
        }

        /** Returns the command's bytes, without copying them. */
        public byte[] payload() {
            return payload;
        }
    }

    /**
     * Reserves a member ID that no other node will ever get.
     *
     * @param address the requesting node's address, for diagnostics
     * @param incarnation the ID of that node's data directory
     */
    record ReserveId(String address, long incarnation) implements EntryEnvelope {
        public byte[] encode() {
            return versioned(1, new ByteWriter().text(address).int64(incarnation));
        }
    }

    /**
     * Updates a member's address and data directory ID in the member table.
     *
     * @param id the member's ID
     * @param address the member's address, or empty to keep the current one
     * @param incarnation the ID of the member's data directory, which is recorded once and never replaced
     */
    record RecordMember(long id, String address, long incarnation) implements EntryEnvelope {
        public byte[] encode() {
            return versioned(2, new ByteWriter().int64(id).text(address).int64(incarnation));
        }
    }

    /** An application command in a client session. Applied once, even if the log contains duplicates. */
    final class InSession implements EntryEnvelope {
        private final SessionId session;
        private final long sequence;
        private final long lowest;
        private final byte[] payload;

        public InSession(SessionId session, long sequence, long lowest, byte[] payload) {
            this.session = session;
            this.sequence = sequence;
            this.lowest = lowest;
            this.payload = payload;
        }

        SessionId session() {
            return session;
        }

        /** Returns the command's sequence number in its session, starting at 1. */
        public long sequence() {
            return sequence;
        }

        /** Returns the lowest sequence number for which the client still awaits a response. */
        long lowest() {
            return lowest;
        }

        /** Returns the command's bytes, without copying them. */
        public byte[] payload() {
            return payload;
        }

        public byte[] encode() {
            return ByteBuffer.allocate(SESSION_OVERHEAD_BYTES + payload.length)
                    .put((byte) IN_SESSION)
                    .putLong(session.index())
                    .putLong(session.nonce())
                    .putLong(sequence)
                    .putLong(lowest)
                    .put(payload)
                    .array();
        }

        private static InSession read(ByteReader in) throws MalformedException {
            SessionId session = new SessionId(in.int64("session"), in.int64("nonce"));
            long sequence = in.int64("sequence");
            long lowest = in.int64("lowest");
            if (lowest < 1 || lowest > sequence) {
                throw new MalformedException("lowest", lowest + " must be from 1 to sequence " + sequence);
            }
            return new InSession(session, sequence, lowest, in.rest());
        }

        /** Returns the session ID and sequence numbers, which the log printer shows before the command. */
        @Override
        public String toString() {
            return "session " + session + " #" + sequence + " (waits from #" + lowest + ")";
        }
    }

    /**
     * An entry that concerns events, messages, timers or idempotency keys. The {@link EffectStateHandler}
     * decodes its contents.
     */
    record OfEffects(CompatibilityVersion needed) implements EntryEnvelope {
        /**
         * Entries with this type code or a higher one require at least the version
         * {@link CompatibilityVersion#RECORDED_EFFECTS}.
         */
        private static final int FIRST_RECORDED_TYPE = 11;

        /**
         * Entries with this type code or a higher one require the version
         * {@link CompatibilityVersion#NORMALIZED_EFFECTS}.
         */
        private static final int FIRST_NORMALIZED_TYPE = 17;

        /** Entries with this type code or a higher one require {@link CompatibilityVersion#LEVEL_10}. */
        private static final int FIRST_LEVEL_10_TYPE = 18;

        /** Entries with this type code or a higher one require {@link CompatibilityVersion#LEVEL_11}. */
        private static final int FIRST_LEVEL_11_TYPE = 19;

        static OfEffects ofType(int type) {
            if (type >= FIRST_LEVEL_11_TYPE) {
                return new OfEffects(CompatibilityVersion.LEVEL_11);
            }
            if (type >= FIRST_LEVEL_10_TYPE) {
                return new OfEffects(CompatibilityVersion.LEVEL_10);
            }
            if (type >= FIRST_NORMALIZED_TYPE) {
                return new OfEffects(CompatibilityVersion.NORMALIZED_EFFECTS);
            }
            return new OfEffects(
                    type < FIRST_RECORDED_TYPE ? CompatibilityVersion.EFFECTS : CompatibilityVersion.RECORDED_EFFECTS);
        }
    }

    /** Opens a client session, identified by the entry's index and a nonce. */
    record OpenSession(long nonce) implements EntryEnvelope {
        public byte[] encode() {
            return versioned(3, new ByteWriter().int64(nonce));
        }
    }

    /** Closes a client's session. */
    record CloseSession(SessionId session) implements EntryEnvelope {
        public byte[] encode() {
            return versioned(4, new ByteWriter().int64(session.index()).int64(session.nonce()));
        }
    }

    /** Makes the cluster with this ID a rehearsal, or ends the rehearsal if the ID is 0. Needs level 10. */
    record Rehearsal(long clusterId) implements EntryEnvelope {
        public byte[] encode() {
            return versioned(7, new ByteWriter().int64(clusterId));
        }
    }

    /**
     * An entry that raises the minimum version that every member must run. If the required level is at least 5, the
     * entry has type code 6, and contains a flag for disk-based state machines. For lower format levels, it has type
     * code 5 and no such flag.
     */
    record RequireVersion(CompatibilityVersion version) implements EntryEnvelope {
        public byte[] encode() {
            return versioned(version.isFlagged() ? 6 : 5, version.write(new ByteWriter()));
        }

        /**
         * Returns the minimum version that a group requires once it has applied an entry with the given data, or
         * {@link CompatibilityVersion#NONE} if the entry sets no such requirement.
         */
        public static CompatibilityVersion in(byte @Nullable [] data) {
            try {
                EntryEnvelope entry = data == null ? null : decode(data);
                return entry instanceof RequireVersion require
                        ? require.version
                        : entry instanceof OfEffects effects ? effects.needed : CompatibilityVersion.NONE;
            } catch (MalformedException e) {
                // The entry is empty, or was written in a newer format. The latter can be ignored here, because this
                // member stops when it tries to apply such an entry.
                return CompatibilityVersion.NONE;
            }
        }
    }

    /** Returns whether an entry's data reserves a member ID or records a member's address. */
    static boolean concernsMembers(byte @Nullable [] data) {
        try {
            EntryEnvelope entry = data == null || data.length == 0 || data[0] != FRAMEWORK ? null : decode(data);
            return entry instanceof ReserveId || entry instanceof RecordMember;
        } catch (MalformedException e) {
            return false;
        }
    }

    /** Returns the entry data for an encoded application command. */
    static byte[] wrap(byte[] command) {
        byte[] bytes = new byte[OVERHEAD_BYTES + command.length];
        bytes[0] = COMMAND;
        System.arraycopy(command, 0, bytes, OVERHEAD_BYTES, command.length);
        return bytes;
    }

    /** Reads an entry's data. */
    static EntryEnvelope decode(byte[] data) throws MalformedException {
        if (data.length > 0 && data[0] == COMMAND) {
            return new Command(Arrays.copyOfRange(data, OVERHEAD_BYTES, data.length));
        }
        ByteReader in = new ByteReader(data);
        int kind = in.int8("kind");
        if (kind == IN_SESSION) {
            return InSession.read(in);
        }
        if (kind == EFFECTS) {
            return OfEffects.ofType(in.int8("type"));
        }
        ByteReader.require(kind == FRAMEWORK, "kind", unknown(kind));
        int version = in.int8("version");
        ByteReader.require(version == 1, "version", unknown(version));
        int type = in.int8("type");
        EntryEnvelope command = switch (type) {
            case 1 -> new ReserveId(in.text("address"), in.int64("incarnation"));
            case 2 -> new RecordMember(in.int64("id"), in.text("address"), in.int64("incarnation"));
            case 3 -> new OpenSession(in.int64("nonce"));
            case 4 -> new CloseSession(new SessionId(in.int64("session"), in.int64("nonce")));
            case 5, 6 -> new RequireVersion(CompatibilityVersion.read(in));
            case 7 -> new Rehearsal(in.int64("cluster"));
            default -> throw new MalformedException("type", unknown(type));
        };
        in.end("command");
        return command;
    }

    private static byte[] versioned(int type, ByteWriter rest) {
        return new ByteWriter()
                .int8(FRAMEWORK)
                .int8(1)
                .int8(type)
                .rest(rest.toByteArray())
                .toByteArray();
    }

    private static String unknown(int value) {
        return value + " is not known here; a newer version of the framework wrote it, so update this node";
    }
}
