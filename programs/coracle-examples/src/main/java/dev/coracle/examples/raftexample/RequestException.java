package dev.coracle.examples.raftexample;

import dev.coracle.node.Failure;

/** Signals that a request has failed, or that its outcome is unknown. */
final class RequestException extends Exception {
    private static final long serialVersionUID = 1L;

    private final Failure.Kind kind;

    RequestException(Failure.Kind kind, String text) {
        super(text, null, false, false);
        this.kind = kind;
    }

    /** Returns the kind of failure. */
    Failure.Kind kind() {
        return kind;
    }
}
