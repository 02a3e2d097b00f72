package dev.coracle.entities.internal.rows;

import dev.coracle.entities.internal.format.Batch;
import java.util.List;

/** The applied rows. */
public interface RowStore extends RowSource {
    /** Makes all changes of one entry. */
    void write(List<Batch.Write> writes);
}
