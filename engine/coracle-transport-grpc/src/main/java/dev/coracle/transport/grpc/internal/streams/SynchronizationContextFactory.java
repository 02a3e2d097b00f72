package dev.coracle.transport.grpc.internal.streams;

import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.support.LibraryCompatibilityCheck;
import dev.coracle.transport.grpc.internal.support.TransportLogging;
import io.grpc.SynchronizationContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the executors ({@code SynchronizationContext}s) that process the events of one peer connection one at a time.
 */
final class SynchronizationContextFactory {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    private SynchronizationContextFactory() {}

    /**
     * Creates a context that runs tasks one at a time on the submitting threads, without blocking them.
     *
     * @param onFailure recovers after a task has thrown, which happens only through a bug or a faulty callback
     */
    static SynchronizationContext create(GrpcSettings config, String subject, Runnable onFailure) {
        long node = config.id;
        return new SynchronizationContext((thread, failure) -> {
            LOG.error("node {}: {} failed", Long.toUnsignedString(node), subject, failure);
            try {
                if (failure instanceof LinkageError) {
                    // A LinkageError indicates incompatible libraries, so a retry would fail in the same way. Report it
                    // to the transport's listener, which stops the node.
                    config.listener.failed(LibraryCompatibilityCheck.explain(failure));
                }
                onFailure.run();
            } catch (RuntimeException e) {
                // Only log this exception. If it escaped from this handler, the SynchronizationContext would never run
                // another task.
                LOG.error("node {}: {} failed again", Long.toUnsignedString(node), subject, e);
            }
        });
    }
}
