package dev.coracle.internal.request;

import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteWriter;

/** A request that the leader executes, and that returns no value. */
public interface LeaderTaskWithoutResult extends LeaderTask<VoidResult> {
    @Override
    default void writeResult(VoidResult result, ByteWriter out) {}

    @Override
    default VoidResult readResult(ByteReader in) {
        return VoidResult.DONE;
    }
}
