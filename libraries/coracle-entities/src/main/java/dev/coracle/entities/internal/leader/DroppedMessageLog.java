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
 * Counts and logs the messages that a shard's entities have refused, and that have no compensating command. Also
 * logs refused timers and results of tasks. Unless debug logging is enabled, only the first few of each minute are
 * logged, so that callers cannot flood the log.
 */
public final class DroppedMessageLog {
    private static final Logger LOG = LoggerFactory.getLogger(EntityConstants.LOGGER_NAME);
    private static final int MAX_LINES_PER_MINUTE = 10;

    private final String group;
    private final AtomicLong count = new AtomicLong();
    private final LineLimit messageLines = new LineLimit();
    private final LineLimit timerLines = new LineLimit();

    private static final class LineLimit {
        private long minute;
        private long linesInMinute;

        boolean admits(long nowMillis) {
            long nowMinute = TimeUnit.MILLISECONDS.toMinutes(nowMillis);
            linesInMinute = nowMinute == minute ? linesInMinute + 1 : 1;
            minute = nowMinute;
            return linesInMinute <= MAX_LINES_PER_MINUTE || LOG.isDebugEnabled();
        }
    }

    DroppedMessageLog(String group) {
        this.group = group;
    }

    /** Called only on the applier thread. */
    void add(Letter letter, String commandClass, RequestFailureReason reason, long nowMillis) {
        long total = count.incrementAndGet();
        if (messageLines.admits(nowMillis)) {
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

    /** Logs a refused timer, which may hold the result of a task. Called only on the applier thread. */
    void addTimer(String key, String commandClass, RequestFailureReason reason, long nowMillis) {
        if (timerLines.admits(nowMillis)) {
            LOG.warn(
                    "\"{}\" drops the timer or task result {} of {}, which was {}",
                    group,
                    commandClass,
                    EntityStringValidator.quoted(key),
                    LogText.oneLine(reason.toString()));
        }
    }

    /** Thread-safe. */
    public long count() {
        return count.get();
    }
}
