package dev.coracle.transport.tcp.internal.spi;

import dev.coracle.transport.tcp.CallException;
import java.time.Duration;

/** Handles the requests that other nodes and clients send to this node. */
@FunctionalInterface
public interface CallHandler {
    /**
     * Completes one request. Only the first outcome counts, and later ones are ignored. The methods may be called on
     * any thread, and never block.
     */
    interface Responder {
        /**
         * Sends the response, whose bytes must not be modified afterward. If pending responses exceed
         * their memory limit, the response is dropped and the caller gets an unknown
         * outcome.
         */
        void answer(byte[] response);

        /**
         * Sends the response to a read-only request, and allows the transport to discard the response if too many
         * responses are waiting to be written. In that case the transport either passes the request to the handler
         * again later, or refuses the request as {@link CallException.Kind#OVERLOADED}.
         *
         * <p>If the response is larger than the memory limit for responses, the request is refused.
         *
         * @param patience how much longer the caller will wait for the response
         */
        default void answerOrRepeat(byte[] response, Duration patience) {
            answer(response);
        }

        /**
         * Signals that the response to this request may take a long time. If the request arrived in a batch, the
         * responses to the batch's other requests are then sent without waiting for this one.
         */
        default void waits() {}

        /**
         * Refuses the request, which must have had no effect. The caller receives the message as
         * {@link CallException.Kind#REFUSED}.
         */
        void refuse(String text);

        /** Reports that the request's outcome is unknown. The caller sees this as a broken connection. */
        void unknown(String text);
    }

    /**
     * Handles one request. The handler must complete the request through {@code responder}, either immediately or
     * later. This method runs on one of a few transport threads, so slow work must be handed to another thread. If this
     * method throws, the caller is told that the outcome is unknown.
     *
     * @param fromOrZero the caller's node ID, which {@link Admission#admitCall} has accepted, or 0 if the caller sent
     *     no ID
     * @param kind the kind of request
     * @param request the request's bytes, which the handler may keep
     */
    void handle(long fromOrZero, int kind, byte[] request, Responder responder);

    /**
     * Returns true if requests of the given kind are needed to join or operate the cluster. Like members' requests,
     * they are served even when clients have exhausted their quota of connections, requests and memory. The default is
     * false.
     */
    default boolean isEssential(int kind) {
        return false;
    }

    /**
     * Returns the minimum memory, in bytes, that the transport must allow for incoming requests that are in progress.
     * If this is more than the default limit, which is an eighth of the heap shared by all transports in the process,
     * the transport gets a separate limit of this size. The default implementation returns 0.
     */
    default long reservedRequestBytes() {
        return 0;
    }

    /**
     * Returns the size of the largest bundle whose requests of the given kind are handled on the thread that reads the
     * socket, which saves a thread handoff. It must be 0, the default, if {@link #handle} may block for that kind.
     */
    default int maxInlineBytes(int kind) {
        return 0;
    }
}
