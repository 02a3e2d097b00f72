package dev.coracle.internal.foundation.base;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a member's events. Routine events of hosted replicas are logged at debug level, because a host has hundreds of
 * replicas.
 *
 * @param group the name of a hosted replica's group, or empty for a standalone member
 */
public record MemberLogger(String group) {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    public void event(String format, Object... arguments) {
        if (group.isEmpty()) {
            LOG.info(format, arguments);
        } else if (LOG.isDebugEnabled()) {
            LOG.debug(named(format), arguments);
        }
    }

    /**
     * Logs a warning that something is slow. For a replica on a multi-group host, the message is logged at debug level
     * instead. One slow host would otherwise log the same warning for each of its groups.
     */
    public void delay(String text) {
        if (group.isEmpty()) {
            LOG.warn("{}", text);
        } else {
            event("{}", text);
        }
    }

    public void warn(String format, @Nullable Object... arguments) {
        LOG.warn(named(format), arguments);
    }

    public void error(String format, @Nullable Object... arguments) {
        LOG.error(named(format), arguments);
    }

    /** Returns a log message prefixed with the group's name, if there is one. */
    public String named(String line) {
        return group.isEmpty() ? line : "group \"" + group + "\": " + line;
    }
}
