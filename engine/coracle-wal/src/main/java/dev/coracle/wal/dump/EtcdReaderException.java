package dev.coracle.wal.dump;

/** An error with which etcd's reader would stop, with etcd's own message. */
final class EtcdReaderException extends Exception {
    private static final long serialVersionUID = 1L;

    /** How etcd's reader reacts to an error. */
    enum Kind {
        /** The data ends unexpectedly. In read-only mode, etcd treats that as the end of the log. */
        ENDS_EARLY,
        /** The reader returns an error to its caller. */
        ERROR,
        /** The reader panics, which ends the Go program. */
        PANIC
    }

    private final Kind kind;

    EtcdReaderException(Kind kind, String text) {
        super(text);
        this.kind = kind;
    }

    static EtcdReaderException endsEarly() {
        return new EtcdReaderException(Kind.ENDS_EARLY, "unexpected EOF");
    }

    static EtcdReaderException error(String text) {
        return new EtcdReaderException(Kind.ERROR, text);
    }

    static EtcdReaderException panic(String text) {
        return new EtcdReaderException(Kind.PANIC, text);
    }

    Kind kind() {
        return kind;
    }

    String text() {
        return String.valueOf(getMessage());
    }
}
