package dev.coracle.spring;

/** Signals that the application's member, host or store could not be started. The cause says why, and what to do. */
final class MemberNotStartedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MemberNotStartedException(String subject, Exception cause) {
        super(subject + " failed to start: " + cause.getMessage(), cause);
    }
}
