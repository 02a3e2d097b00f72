package dev.coracle.transport.grpc.internal.streams;

import dev.coracle.transport.grpc.internal.support.Logs;
import io.grpc.SynchronizationContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the contexts that serialise the events of a link or a stream. */
final class SerialContexts {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    private SerialContexts() {}

    /**
     * A context whose tasks run one after the other, on the thread that brings them, without waiting.
     *
     * @param onFailure what makes a fresh start after a task threw, which only a bug or a broken callback does
     */
    static SynchronizationContext create(long node, String what, Runnable onFailure) {
        return new SynchronizationContext((thread, failure) -> {
            LOG.error("node {}: {} failed", Long.toUnsignedString(node), what, failure);
            try {
                onFailure.run();
            } catch (RuntimeException e) {
                // The context must go on in any case: it would never run anything again.
                LOG.error("node {}: {} failed again", Long.toUnsignedString(node), what, e);
            }
        });
    }
}
