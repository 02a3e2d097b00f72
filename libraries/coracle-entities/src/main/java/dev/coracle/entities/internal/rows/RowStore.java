package dev.coracle.entities.internal.rows;

import dev.coracle.entities.internal.format.Batch;
import java.util.List;

/** Stores a shard's rows as of the last applied log entry. */
public interface RowStore extends RowSource {
    /** Applies all row changes of one log entry. */
    void write(List<Batch.Write> writes);

    /** Applies the changes of an entry that adds a new row to the inbox. */
    default void addMessage(Batch.Write metadata, Batch.Write message) {
        write(List.of(metadata, message));
    }
}
