package dev.coracle.transport.tcp.internal.frames;

import dev.coracle.codec.internal.ProtobufOutput;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the frames of one connection, and writes as much of them as the socket accepts without blocking. It works in
 * small pieces, so that the use of direct memory does not depend on the size of a frame. Not thread-safe.
 */
final class FrameWriter extends OutputStream {
    private static final int PIECE_BYTES = ThreadSafeSocketChannel.MAX_WRITE_BYTES;

    /** The reused buffer for frames that fit into one piece. */
    private byte[] buffer = {};

    private @Nullable ThreadSafeSocketChannel socket;
    private List<ByteBuf> unwritten = new ArrayList<>();

    /**
     * Writes a frame, and returns copies of the bytes that were not written.
     *
     * @param direct the socket, or null if nothing may be written to it now
     */
    List<ByteBuf> write(byte kind, LazilySerializedPayload payload, @Nullable ThreadSafeSocketChannel direct)
            throws IOException {
        socket = direct;
        int size = FrameConnection.HEADER_BYTES + payload.size();
        boolean whole = size <= PIECE_BYTES;
        if (whole && size > buffer.length) {
            buffer = new byte[Math.min(PIECE_BYTES, 2 * size)];
        }
        ProtobufOutput out = whole ? ProtobufOutput.of(buffer, size) : ProtobufOutput.of(this, PIECE_BYTES);
        out.write(kind);
        for (int shift = 24; shift >= 0; shift -= 8) {
            out.write((byte) (payload.size() >>> shift));
        }
        payload.writeTo(out);
        out.flush();
        if (out.writtenBytes() != size) {
            throw new IllegalStateException("a payload differs from its declared size");
        }
        if (whole) {
            write(buffer, 0, size);
        }
        if (unwritten.isEmpty()) {
            return List.of();
        }
        List<ByteBuf> rest = unwritten;
        unwritten = new ArrayList<>();
        return rest;
    }

    @Override
    public void write(int oneByte) throws IOException {
        write(new byte[] {(byte) oneByte});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        ByteBuffer source = ByteBuffer.wrap(bytes, offset, length);
        if (socket != null && unwritten.isEmpty()) {
            socket.write(source);
        }
        for (int at = source.position(); at < source.limit(); at += PIECE_BYTES) {
            unwritten.add(Unpooled.copiedBuffer(bytes, at, Math.min(PIECE_BYTES, source.limit() - at)));
        }
    }
}
