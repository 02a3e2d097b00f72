package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.node.text.LogText;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs the messages that a shard's entities have refused, and that have no compensating command. Unless
 * debug logging is enabled, only the first few of each minute are logged, so that callers cannot flood the log.
 */
public final class DroppedMessageLog {
    private static final Logger LOG = LoggerFactory.getLogger(EntityConstants.LOGGER_NAME);
    private static final int MAX_LINES_PER_MINUTE = 10;

    private final String group;
    private final AtomicLong count = new AtomicLong();
    private long minute;
    private long linesInMinute;

    DroppedMessageLog(String group) {
        this.group = group;
    }

    /** Called only on the applier thread. */
    void add(Letter letter, String commandClass, RequestFailureReason reason, long nowMillis) {
        long total = count.incrementAndGet();
        long nowMinute = TimeUnit.MILLISECONDS.toMinutes(nowMillis);
        linesInMinute = nowMinute == minute ? linesInMinute + 1 : 1;
        minute = nowMinute;
        if (linesInMinute <= MAX_LINES_PER_MINUTE || LOG.isDebugEnabled()) {
            LOG.warn(
                    "\"{}\" drops the message {} from {} {} to {}, which has no compensating command and was {}"
                            + " ({} since the start)",
                    group,
                    commandClass,
                    letter.fromType(),
                    EntityStringValidator.quoted(letter.from()),
                    EntityStringValidator.quoted(letter.to()),
                    LogText.oneLine(reason.toString()),
                    total);
        }
    }

    /** Thread-safe. */
    public long count() {
        return count.get();
    }
}
