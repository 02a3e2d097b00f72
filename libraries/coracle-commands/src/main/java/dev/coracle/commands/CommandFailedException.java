package dev.coracle.commands;

/** Thrown when a command-line command fails. The user sees only the message, without a stack trace. */
final class CommandFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    CommandFailedException(String message) {
        super(message);
    }

    CommandFailedException(Throwable cause) {
        super(String.valueOf(cause.getMessage()), cause);
    }
}
