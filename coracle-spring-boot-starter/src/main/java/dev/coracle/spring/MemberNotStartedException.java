package dev.coracle.spring;

/** The member or the store of this application does not start: the cause says why, and what to do. */
final class MemberNotStartedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MemberNotStartedException(String subject, Exception cause) {
        super(subject + " does not start: " + cause.getMessage(), cause);
    }
}
