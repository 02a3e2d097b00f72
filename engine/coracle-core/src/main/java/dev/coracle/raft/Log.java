package dev.coracle.raft;

import dev.coracle.raft.RaftLogger.Level;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Writes the Raft core's log messages. The wording matches etcd's, because the conformance tests compare log output.
 * Each message is formatted eagerly, so that it shows the state at the time of the call. Messages of disabled levels
 * are not formatted.
 */
final class Log {
    private final RaftLogger logger;

    Log(RaftLogger logger) {
        this.logger = logger;
    }

    boolean isDebug() {
        return logger.enabled(Level.DEBUG);
    }

    void debug(String format, @Nullable Object... args) {
        log(Level.DEBUG, format, args);
    }

    void info(String format, @Nullable Object... args) {
        log(Level.INFO, format, args);
    }

    void warn(String format, @Nullable Object... args) {
        log(Level.WARN, format, args);
    }

    void error(String format, @Nullable Object... args) {
        log(Level.ERROR, format, args);
    }

    /** Logs the text of a broken invariant and returns the exception for the caller to throw. */
    Check.BrokenInvariantException fatal(String format, @Nullable Object... args) {
        Check.BrokenInvariantException broken = Check.fail(format, args);
        logger.log(Level.FATAL, String.valueOf(broken.getMessage()));
        return broken;
    }

    /**
     * Logs that committed entries have been lost, and returns the exception for the caller to throw.
     *
     * @param leadersLoss true if the leader's log has lost the entries, and false if this server's log has
     */
    Check.BrokenInvariantException lostEntries(boolean leadersLoss, String format, @Nullable Object... args) {
        return new Check.LostEntriesException(
                leadersLoss, String.valueOf(fatal(format, args).getMessage()));
    }

    private void log(Level level, String format, @Nullable Object... args) {
        if (logger.enabled(level)) {
            logger.log(level, String.format(Locale.ROOT, format, args));
        }
    }
}
