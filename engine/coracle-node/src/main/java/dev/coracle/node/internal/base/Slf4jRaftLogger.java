package dev.coracle.node.internal.base;

import dev.coracle.raft.RaftLogger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the Raft core's log lines to the SLF4J logger {@code dev.coracle.raft}. INFO becomes DEBUG and DEBUG becomes
 * TRACE, because the core logs several lines for each write.
 */
public final class Slf4jRaftLogger implements RaftLogger {
    /**
     * The end of one of the Raft core's warning messages. That warning is logged at a lower level, because any slow
     * start causes it and it needs no action.
     */
    private static final String PENDING_CHANGES = "there are still pending configuration changes to apply";

    private final Logger logger = LoggerFactory.getLogger("dev.coracle.raft");
    private final String prefix;

    public Slf4jRaftLogger(String prefix) {
        this.prefix = prefix;
    }

    @Override
    public boolean enabled(Level level) {
        return switch (level) {
            case DEBUG -> logger.isTraceEnabled();
            case INFO -> logger.isDebugEnabled();
            case WARN -> logger.isWarnEnabled();
            case ERROR, FATAL -> logger.isErrorEnabled();
        };
    }

    @Override
    public void log(Level level, String line) {
        String text = prefix + line;
        switch (line.endsWith(PENDING_CHANGES) ? Level.INFO : level) {
            case DEBUG -> logger.trace(text);
            case INFO -> logger.debug(text);
            case WARN -> logger.warn(text);
            case ERROR, FATAL -> logger.error(text);
        }
    }
}
