package dev.coracle.internal.request;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteWriter;

/** A task without a result. */
public interface VoidTask extends LeaderTask<Done> {
    @Override
    default void writeResult(Done result, ByteWriter out) {}

    @Override
    default Done readResult(ByteReader in) {
        return Done.DONE;
    }
}
