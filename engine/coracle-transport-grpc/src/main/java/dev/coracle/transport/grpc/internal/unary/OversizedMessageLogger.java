package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.transport.tcp.internal.support.TransportLogging;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs which setting must be raised when gRPC rejects a message as too large. gRPC itself rejects such a message before
 * buffering it, and reports the size and the limit to the sender.
 */
final class OversizedMessageLogger extends ServerStreamTracer.Factory {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    private final int maxSnapshotMessageBytes;

    OversizedMessageLogger(int maxSnapshotMessageBytes) {
        this.maxSnapshotMessageBytes = maxSnapshotMessageBytes;
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new ServerStreamTracer() {
            @Override
            public void streamClosed(Status status) {
                String text = status.getDescription();
                if (text != null && text.startsWith("gRPC message exceeds maximum size")) {
                    LOG.warn("{}: {}; maxSnapshotMessageBytes is {}", method, text, maxSnapshotMessageBytes);
                }
            }
        };
    }
}
