package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardMetadata;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import dev.coracle.raft.Check;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The queue of messages that a shard has received but not yet processed, in log order. It reflects the uncommitted
 * changes of the batch that the leader is building. Messages are removed only from the front.
 */
public final class ShardMessageInbox {
    private static final int PAGE = 64;

    private final UncommittedRowOverlay rows;
    private final long receivedIndex;
    private final Deque<ShardRowPage.Item> page = new ArrayDeque<>();
    long takenIndex;
    long takenBytes;
    long taken;

    ShardMessageInbox(ShardMetadata metadata, UncommittedRowOverlay rows) {
        this.rows = rows;
        receivedIndex = metadata.receivedIndex();
        takenIndex = metadata.progress().takenIndex();
        takenBytes = metadata.progress().takenBytes();
        taken = metadata.progress().counts().taken();
    }

    public ShardRowPage.@Nullable Item first() {
        if (page.isEmpty() && takenIndex < receivedIndex) {
            page.addAll(rows.source()
                    .list(
                            RowKeys.inbox(takenIndex + 1),
                            RowKeys.inbox(receivedIndex + 1),
                            false,
                            PAGE,
                            ShardRowPage.FULL_BYTES,
                            (key, value) -> value)
                    .items());
        }
        return page.peek();
    }

    public void remove(byte[] row) {
        ShardRowPage.Item first = page.removeFirst();
        Check.that(
                Arrays.equals(first.row(), row),
                "a message would overtake that of entry %d",
                RowKeys.numberAt(first.row(), 1));
        rows.delete(row);
        taken++;
        takenIndex = RowKeys.numberAt(row, 1);
        takenBytes += first.value().length;
    }
}
