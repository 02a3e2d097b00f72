package dev.coracle.raft;

/** Receives the Raft core's log messages. It is called on the thread that drives the core. */
public interface RaftLogger {
    /** A logger that discards all messages. */
    RaftLogger NONE = new RaftLogger() {
        @Override
        public boolean enabled(Level level) {
            return false;
        }

        @Override
        public void log(Level level, String text) {}
    };

    /** The severity of a log message. */
    enum Level {
        /** Detailed information for debugging. */
        DEBUG,
        /** Normal events, such as changes of role, term or configuration. */
        INFO,
        /** Problems that the server handles automatically. */
        WARN,
        /** The level for invalid requests that the server has ignored. */
        ERROR,
        /** A violated invariant, after which the server stops. */
        FATAL
    }

    /** Returns true if messages of the given level should be logged. Disabled messages are not formatted. */
    boolean enabled(Level level);

    /** Logs one message, which has no trailing line separator. */
    void log(Level level, String text);
}
