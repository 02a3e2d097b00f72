package dev.coracle.transport.grpc;

import java.time.Duration;

/** Answers the requests of other nodes and of clients. */
@FunctionalInterface
public interface CallHandler {
    /** Takes the answer to one request, once; what comes later is ignored. Any thread may call; nothing blocks. */
    interface Responder {
        /**
         * Answers. The bytes must not be changed afterwards. Beyond {@link GrpcTransportConfig.Builder#maxAnswerBytes}
         * the answer is dropped, and the caller gets an unknown outcome.
         */
        void answer(byte[] response);

        /**
         * Answers a request that has changed nothing. If too many answers wait, the transport may discard this one. It
         * then hands the request to the handler again later, or refuses it as {@link CallException.Kind#OVERLOADED}. An answer
         * beyond {@link GrpcTransportConfig.Builder#maxAnswerBytes} becomes a refusal.
         *
         * @param patience how much longer the caller waits
         */
        default void answerOrRepeat(byte[] response, Duration patience) {
            answer(response);
        }

        /** Says that the answer may take long, so that other requests of the same caller need not wait for it. */
        default void waits() {}

        /** Refuses: nothing was done. The text is told to the caller, as {@link CallException.Kind#REFUSED}. */
        void refuse(String text);

        /** Tells that it is not known whether it was done, which the caller sees as a broken connection. */
        void unknown(String text);
    }

    /**
     * Answers one request, now or later. Runs on a thread of the transport, of which there are few: what takes long is
     * to be handed on. An exception is told to the caller as one whose request may or may not have been done.
     *
     * @param fromOrZero the id that the caller claims and {@link Admission#admitCall} accepted, 0 if it claims none
     * @param kind the kind of request
     * @param request the request; the handler owns it
     */
    void handle(long fromOrZero, int kind, byte[] request, Responder responder);

    /**
     * Tells whether requests of a kind are needed to join or to operate the cluster. Like the requests of members, they
     * are served when clients have used up their share of the connections, requests and memory. None by default.
     */
    default boolean isEssential(int kind) {
        return false;
    }

    /**
     * How many bytes of open requests the transport must allow at least. By default all transports of a process share
     * an eighth of the heap.
     */
    default long reservedRequestBytes() {
        return 0;
    }

    /**
     * Tells whether {@link #handle} only passes requests of a kind on, and never waits. Those that come in bundles are then admitted
     * and handled on the thread that reads the socket, which saves waking another one. None by default.
     */
    default boolean neverBlocks(int kind) {
        return false;
    }
}
