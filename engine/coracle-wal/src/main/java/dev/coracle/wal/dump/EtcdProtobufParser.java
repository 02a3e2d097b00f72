package dev.coracle.wal.dump;

import java.io.IOException;

/**
 * Parses a protobuf message exactly like etcd 3.4's generated gogo/protobuf code, with the same tolerance and error
 * messages. Coracle's own codec is stricter, and has different messages.
 */
final class EtcdProtobufParser {
    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int START_GROUP = 3;
    private static final int END_GROUP = 4;
    private static final int FIXED32 = 5;

    private final BufferedFileReader bytes;
    private final String message;
    private final long start;
    private final long end;

    private long at;
    private long tagAt;
    private int number;
    private int wireType;

    private long from;
    private long to;

    /** Creates a parser for the named message type in the given range of bytes. */
    EtcdProtobufParser(BufferedFileReader bytes, String message, long start, long end) {
        this.bytes = bytes;
        this.message = message;
        this.start = start;
        this.end = end;
        this.at = start;
    }

    /** Advances to the next field, and returns false at the end of the message. */
    boolean next() throws IOException, EtcdReaderException {
        if (at >= end) {
            return false;
        }
        tagAt = at;
        long tag = rawVarint();
        number = (int) (tag >>> 3);
        wireType = (int) tag & 7;
        if (wireType == END_GROUP) {
            throw EtcdReaderException.error("proto: " + message + ": wiretype end group for non-group");
        }
        if (number <= 0) {
            throw EtcdReaderException.error("proto: " + message + ": illegal tag " + number + " (wire type "
                    + Long.toUnsignedString(tag) + ")");
        }
        return true;
    }

    /** Returns the current field's number. */
    int number() {
        return number;
    }

    /** Reads the current field as a varint, discarding any bits beyond 64. */
    long varint(String field) throws IOException, EtcdReaderException {
        requireType(VARINT, field);
        return rawVarint();
    }

    /** Reads the current field as bytes, whose range is then available from {@link #from} and {@link #to}. */
    void bytes(String field) throws IOException, EtcdReaderException {
        requireType(BYTES, field);
        delimited();
        at = to;
    }

    /** Reads the current field as either one varint or a packed list of varints. */
    void varints(String field, NumberSink sink) throws IOException, EtcdReaderException {
        if (wireType == VARINT) {
            sink.accept(rawVarint());
            return;
        }
        requireType(wireType == BYTES ? BYTES : VARINT, field);
        delimited();
        long listEnd = to;
        // The last varint of a packed list may extend beyond the list's end. This matches etcd's Go parser, which
        // checks only against the end of the whole message.
        while (at < listEnd) {
            sink.accept(rawVarint());
        }
    }

    /** Receives the values of a repeated varint field. */
    interface NumberSink {
        void accept(long number);
    }

    /** Returns the start offset of the content of the most recently read bytes field. */
    long from() {
        return from;
    }

    /** Returns the end offset of the content of the most recently read bytes field. */
    long to() {
        return to;
    }

    /** Skips an unknown field. */
    void skip() throws IOException, EtcdReaderException {
        at = tagAt;
        int depth = 0;
        do {
            int type = (int) rawVarint() & 7;
            switch (type) {
                case VARINT -> rawVarint();
                case FIXED64 -> at += Long.BYTES;
                case BYTES -> skipBytes(depth);
                case START_GROUP -> depth++;
                case END_GROUP -> depth--;
                case FIXED32 -> at += Integer.BYTES;
                default -> throw EtcdReaderException.error("proto: illegal wireType " + type);
            }
        } while (depth > 0);
        if (at > end) {
            throw EtcdReaderException.endsEarly();
        }
    }

    private void skipBytes(int depth) throws IOException, EtcdReaderException {
        long length = rawVarint();
        // Reproduce the errors that integer overflow causes in etcd's Go code. If the size of this field overflows,
        // etcd reports a negative length. If only the resulting offset overflows, or the field is inside a protobuf
        // group, etcd fails with "index out of range".
        if (length < 0 || (depth == 0 && length > Long.MAX_VALUE - (at - tagAt))) {
            throw negativeLength();
        }
        requireIndex(length);
        at += length;
    }

    private void delimited() throws IOException, EtcdReaderException {
        long length = rawVarint();
        if (length < 0) {
            throw negativeLength();
        }
        requireIndex(length);
        if (length > end - at) {
            throw EtcdReaderException.endsEarly();
        }
        from = at;
        to = at + length;
    }

    private void requireIndex(long length) throws EtcdReaderException {
        if (length > Long.MAX_VALUE - (at - start)) {
            throw EtcdReaderException.panic(
                    "runtime error: a length of " + length + " in a " + message + " overflows the index of its end");
        }
    }

    private static EtcdReaderException negativeLength() {
        return EtcdReaderException.error("proto: negative length found during unmarshaling");
    }

    private void requireType(int type, String field) throws EtcdReaderException {
        if (wireType != type) {
            throw EtcdReaderException.error("proto: wrong wireType = " + wireType + " for field " + field);
        }
    }

    private long rawVarint() throws IOException, EtcdReaderException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            if (at >= end) {
                throw EtcdReaderException.endsEarly();
            }
            byte bits = bytes.at(at++);
            value |= (long) (bits & 0x7f) << shift;
            if (bits >= 0) {
                return value;
            }
        }
        throw EtcdReaderException.error("proto: integer overflow");
    }
}
