package dev.coracle.internal.request;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteWriter;

/** One that has no result. */
public interface VoidTask extends LeaderTask<Done> {
    @Override
    default void writeResult(Done result, ByteWriter out) {}

    @Override
    default Done readResult(ByteReader in) {
        return Done.DONE;
    }
}
