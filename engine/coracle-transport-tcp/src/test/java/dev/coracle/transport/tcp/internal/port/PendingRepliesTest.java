package dev.coracle.transport.tcp.internal.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The answers of one slow connection, in simulated time. */
class PendingRepliesTest {
    private static final int MEBIBYTE = 1 << 20;

    private final EmbeddedChannel clock = new EmbeddedChannel();
    private final List<String> events = new ArrayList<>();
    private final ReplyMemoryLimiter budget = new ReplyMemoryLimiter(10 * MEBIBYTE);
    private final PendingReplies answers =
            new PendingReplies(budget, clock.eventLoop(), Runnable::run, () -> events.add("disconnected"));

    private void pass(int seconds) {
        clock.advanceTimeBy(seconds, TimeUnit.SECONDS);
        clock.runScheduledPendingTasks();
    }

    private void postpone(String name, Duration patience) {
        PendingReplies.Query query = new PendingReplies.Query() {
            @Override
            public void retry() {
                events.add(name + " repeated");
            }

            @Override
            public void refuse() {
                events.add(name + " refused");
                answers.ended(this);
            }
        };
        assertThat(answers.maybePostpone(query, 4 * MEBIBYTE, false, patience)).isTrue();
    }

    @Test
    void aPostponedQueryEndsAtItsDeadlineOrItsTurnOrWithItsConnection() {
        Runnable sent = answers.reserve(4 * MEBIBYTE, false);
        postpone("first", Duration.ofSeconds(1));
        postpone("second", Duration.ofHours(1));
        postpone("third", Duration.ofHours(1));
        pass(1);
        sent.run();
        answers.close();
        assertThat(events).containsExactly("first refused", "second repeated", "third refused");
    }

    @Test
    void aStalledConnectionIsClosedOnlyWhenMemoryIsShort() {
        assertThat(answers.reserve(6 * MEBIBYTE, false)).isNotNull();
        pass(10);
        assertThat(events).isEmpty();
        assertThat(answers.reserve(6 * MEBIBYTE, false)).isNotNull();
        assertThat(answers.reserve(MEBIBYTE, false)).isNull();
        pass(10);
        assertThat(events).containsExactly("disconnected");
        answers.close();
        assertThat(budget.poolFor(MEBIBYTE, false).isHalfFull()).isFalse();
    }
}
