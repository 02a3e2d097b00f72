package dev.coracle.transport.http;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponse;
import java.nio.charset.StandardCharsets;

/** The relevant parts of a peer's HTTP response: its status and the beginning of its body. */
final class PeerHttpResponse {
    private static final int MOST_TEXT_BYTES = 256;

    private static final int NO_CONTENT = 204;
    private static final int FORBIDDEN = 403;
    private static final int NOT_FOUND = 404;
    private static final int GONE = 410;
    private static final int PRECONDITION_FAILED = 412;

    final int status;
    private final StringBuilder text = new StringBuilder();

    PeerHttpResponse(HttpResponse head) {
        status = head.status().code();
    }

    void add(ByteBuf bytes) {
        int length = Math.min(bytes.readableBytes(), MOST_TEXT_BYTES - text.length());
        text.append(bytes.toString(bytes.readerIndex(), length, StandardCharsets.ISO_8859_1));
    }

    boolean isDone() {
        return status == NO_CONTENT;
    }

    Refusal refusal() {
        return switch (status) {
            case FORBIDDEN, GONE -> Refusal.REMOVED;
            case NOT_FOUND -> text().equals(RaftHttpProtocol.UNKNOWN_SENDER) ? Refusal.UNKNOWN_SENDER : Refusal.OTHER;
            case PRECONDITION_FAILED ->
                switch (text()) {
                    case RaftHttpProtocol.INCOMPATIBLE_VERSION -> Refusal.VERSION;
                    case RaftHttpProtocol.CLUSTER_MISMATCH -> Refusal.CLUSTER;
                    case RaftHttpProtocol.RECEIVER_MISMATCH -> Refusal.RECEIVER;
                    default -> Refusal.OTHER;
                };
            default -> Refusal.OTHER;
        };
    }

    /** Returns the body as one line of printable ASCII, because a peer may send arbitrary characters. */
    String text() {
        StringBuilder line = new StringBuilder();
        text.toString().strip().chars().map(c -> c < ' ' || c > '~' ? '?' : c).forEach(c -> line.append((char) c));
        return line.toString();
    }

    @Override
    public String toString() {
        return text().isEmpty() ? "answered " + status : "answered " + status + ", " + text();
    }
}
