package dev.coracle.entities.internal.rows;

import dev.coracle.entities.internal.format.Batch;
import java.util.List;

/** The storage of a shard's applied rows. */
public interface RowStore extends RowSource {
    /** Applies all row changes of one log entry. */
    void write(List<Batch.Write> writes);
}
