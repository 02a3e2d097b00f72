package dev.coracle.internal.rpc;

import dev.coracle.GroupRecovery;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/** The reply to {@link CallKind#RECOVER_GROUP}. */
public final class RecoveryCall {
    private RecoveryCall() {}

    public static byte[] encode(GroupRecovery plan) {
        return new ByteWriter()
                .text(plan.group())
                .int64(plan.survivor())
                .int64(plan.lastIndex())
                .ids(plan.lost())
                .ids(plan.silent())
                .toByteArray();
    }

    /** Ignores bytes at the end, which later versions may add. */
    public static GroupRecovery decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        return new GroupRecovery(
                in.text("group"), in.int64("survivor"), in.int64("lastIndex"), in.ids("lost"), in.ids("silent"));
    }
}
