package dev.coracle.internal.base;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the events of a member. A host has hundreds of replicas, so it logs their ordinary events at level debug.
 *
 * @param group the name of a hosted replica's group; otherwise empty
 */
public record MemberLog(String group) {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    public void event(String format, Object... arguments) {
        if (group.isEmpty()) {
            LOG.info(format, arguments);
        } else if (LOG.isDebugEnabled()) {
            LOG.debug(named(format), arguments);
        }
    }

    /** Logs a delay that the member's status shows too. One slow host causes it in all groups at once. */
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

    /** Puts the group's name, if there is one, in front of a line. */
    public String named(String line) {
        return group.isEmpty() ? line : "group \"" + group + "\": " + line;
    }
}
