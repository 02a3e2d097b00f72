package dev.coracle.node.internal.message;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

class DelayedCommitUpdatesTest {
    private static final long MILLISECOND = 1_000_000;

    private final DelayedCommitUpdates commitUpdates = new DelayedCommitUpdates();

    private static Message.Append append(long to, long commit, Entry... entries) {
        return new Message.Append(1, to, 3, 3, 10, List.of(entries), commit);
    }

    @Test
    void onlyAppendsWithoutEntriesAreDelayed() {
        assertThat(commitUpdates.maybeDelay(append(2, 5, new Entry(3, 11, EntryType.NORMAL, new byte[1])), 0))
                .isFalse();
        assertThat(commitUpdates.maybeDelay(Message.AppendReply.accepted(1, 2, 3, 10), 0))
                .isFalse();
        assertThat(commitUpdates.restNanos(0)).isEqualTo(Long.MAX_VALUE);
        assertThat(commitUpdates.maybeDelay(append(2, 5), 0)).isTrue();
        assertThat(commitUpdates.restNanos(0)).isEqualTo(MILLISECOND);
    }

    @Test
    void aNewerUpdateReplacesTheDelayedOneWithoutExtendingTheDelay() {
        commitUpdates.maybeDelay(append(2, 5), 0);
        commitUpdates.maybeDelay(append(3, 5), 300);
        commitUpdates.maybeDelay(append(2, 6), 600);
        assertThat(commitUpdates.restNanos(600)).isEqualTo(MILLISECOND - 600);
        assertThat(commitUpdates.restNanos(2 * MILLISECOND)).isZero();
        assertThat(commitUpdates.take(4)).isNull();
        assertThat(commitUpdates.take(2)).isEqualTo(append(2, 6));
        assertThat(commitUpdates.takeAny()).isEqualTo(append(3, 5));
        assertThat(commitUpdates.takeAny()).isNull();
        assertThat(commitUpdates.restNanos(2 * MILLISECOND)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void anUpdateWaitsLongerOnlyWhileMoreIsExpected() {
        commitUpdates.maybeDelay(append(2, 5), 0);
        commitUpdates.expectMore(true);
        assertThat(commitUpdates.restNanos(5 * MILLISECOND)).isEqualTo(15 * MILLISECOND);
        commitUpdates.expectMore(false);
        assertThat(commitUpdates.restNanos(5 * MILLISECOND)).isZero();
    }
}
