package dev.coracle.internal.request;

import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteWriter;

/** A task without a result. */
public interface LeaderTaskWithoutResult extends LeaderTask<VoidResult> {
    @Override
    default void writeResult(VoidResult result, ByteWriter out) {}

    @Override
    default VoidResult readResult(ByteReader in) {
        return VoidResult.DONE;
    }
}
