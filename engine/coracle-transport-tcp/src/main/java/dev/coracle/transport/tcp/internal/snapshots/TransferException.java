package dev.coracle.transport.tcp.internal.snapshots;

import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.StatusCode;

/** Signals that the receiver of a snapshot must end the connection with the given status. */
final class TransferException extends Exception {
    private static final long serialVersionUID = 1L;

    private final StatusCode code;

    TransferException(StatusCode code, String text) {
        super(text);
        this.code = code;
    }

    CallStatus status() {
        return code.withText(getMessage());
    }
}
