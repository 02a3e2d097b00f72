package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/** A request that the leader executes, and that returns no value. */
public interface LeaderTaskWithoutResult extends LeaderTask<VoidResult> {
    @Override
    default void writeResult(VoidResult result, ByteWriter out) {}

    @Override
    default VoidResult readResult(ByteReader in) {
        return VoidResult.DONE;
    }
}
