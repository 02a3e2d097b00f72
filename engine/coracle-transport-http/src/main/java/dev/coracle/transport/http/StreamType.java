package dev.coracle.transport.http;

import dev.coracle.codec.internal.EtcdCodec;

/** The two kinds of stream that connect two nodes in each direction. */
enum StreamType {
    /** The stream for append messages, which uses a compact frame format. */
    APPENDS("msgapp"),
    /** The stream for Raft messages of any type. */
    MESSAGES("message");

    /** The URL path segment that identifies this stream type in the HTTP request that opens a stream. */
    final String path;

    StreamType(String path) {
        this.path = path;
    }

    FrameEncoder newEncoder() {
        return switch (this) {
            case APPENDS -> new AppendFrameCodec.Encoder(EtcdCodec.INSTANCE.messages(), EtcdCodec.INSTANCE.entries());
            case MESSAGES -> new MessageFrameCodec.Encoder(EtcdCodec.INSTANCE.messages());
        };
    }

    FrameDecoder newDecoder(long local, long remote, int maxFrameBytes) {
        return switch (this) {
            case APPENDS -> new AppendFrameCodec.Decoder(EtcdCodec.INSTANCE, local, remote, maxFrameBytes);
            case MESSAGES -> new MessageFrameCodec.Decoder(EtcdCodec.INSTANCE.messages(), maxFrameBytes);
        };
    }
}
