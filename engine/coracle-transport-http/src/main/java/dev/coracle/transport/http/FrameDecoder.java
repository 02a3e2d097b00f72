package dev.coracle.transport.http;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Message;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Decodes the bytes of one stream into messages, regardless of how the network split them. Each connection needs a new
 * decoder, and a decoder must not be used after an exception.
 *
 * <p>A frame is decoded in pieces, such as a length field or a message body, and the length of each piece is known in
 * advance. To protect against a bad length field, lengths are checked against the frame size limit, and buffers grow
 * only as the bytes actually arrive.
 */
abstract class FrameDecoder {
    /** The value that {@link #take} returns to stop decoding. */
    static final int STOP = -1;

    private static final byte[] NOTHING = {};
    private static final int LEAST_BUFFER_BYTES = 4 << 10;
    private static final int KEPT_BUFFER_BYTES = 64 << 10;

    final int maxFrameBytes;
    private int pieceBytes;

    /** The bytes received so far of an incomplete piece of a frame, such as a length field or a message body. */
    private byte[] begun = NOTHING;

    private int begunBytes;

    FrameDecoder(int firstPieceBytes, int maxFrameBytes) {
        this.pieceBytes = firstPieceBytes;
        this.maxFrameBytes = maxFrameBytes;
    }

    /**
     * Consumes the input until it is exhausted or decoding stops, and adds each complete message except keepalives to
     * {@code out}.
     *
     * @throws CodecException if a frame is malformed or too long
     */
    final void decode(ByteBuf in, List<Message> out) throws CodecException {
        while (in.readableBytes() >= pieceBytes - begunBytes) {
            ByteBuffer piece = begunBytes == 0 ? whole(in) : completed(in);
            pieceBytes = take(piece, out);
            if (pieceBytes == STOP) {
                return;
            }
        }
        keep(in);
    }

    private ByteBuffer whole(ByteBuf in) {
        ByteBuffer piece = in.nioBuffer(in.readerIndex(), pieceBytes);
        in.skipBytes(pieceBytes);
        return piece;
    }

    private ByteBuffer completed(ByteBuf in) {
        reserve(pieceBytes);
        in.readBytes(begun, begunBytes, pieceBytes - begunBytes);
        begunBytes = 0;
        ByteBuffer piece = ByteBuffer.wrap(begun, 0, pieceBytes);
        if (begun.length > KEPT_BUFFER_BYTES) {
            begun = NOTHING;
        }
        return piece;
    }

    private void keep(ByteBuf in) {
        int rest = in.readableBytes();
        if (rest > 0) {
            reserve(begunBytes + rest);
            in.readBytes(begun, begunBytes, rest);
            begunBytes += rest;
        }
    }

    private void reserve(int bytes) {
        if (begun.length < bytes) {
            int doubled = (int) Math.min(2L * begun.length, pieceBytes);
            begun = Arrays.copyOf(begun, Math.max(bytes, Math.max(doubled, Math.min(LEAST_BUFFER_BYTES, pieceBytes))));
        }
    }

    /**
     * Processes one complete piece of a frame, such as a length field or a message body. Returns the length of the next
     * piece, or {@link #STOP} to stop decoding.
     */
    abstract int take(ByteBuffer piece, List<Message> out) throws CodecException;

    /**
     * Reads the length field that precedes a message or a log entry, and checks it against the frame size limit.
     * {@code already} is the number of bytes that the frame has used so far.
     */
    final int length(ByteBuffer piece, String field, long already) throws CodecException {
        long length = piece.getLong(piece.position());
        if (length < 0 || length > maxFrameBytes - already) {
            throw new CodecException(
                    field,
                    0,
                    "length " + Long.toUnsignedString(length) + " is more than the " + (maxFrameBytes - already)
                            + " bytes that the frame may still have");
        }
        return (int) length;
    }
}
