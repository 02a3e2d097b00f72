package dev.coracle.internal.hosts.client;

import dev.coracle.GroupRecovery;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.state.effects.LastEventIdFinder;
import dev.coracle.raft.EntryId;
import java.util.Optional;

/**
 * The response to a {@link CallKind#RECOVER_GROUP} request, which recovers a group from one surviving replica.
 *
 * @param lastTerm the term of the surviving replica's last entry
 * @param source the ID that the group's events carry to identify their origin, or 0 if the group has none
 * @param commit the surviving replica's commit index
 */
public record RecoverGroupResponse(GroupRecovery plan, long lastTerm, long source, long commit) {
    public Optional<LastEvent> lastEvent() {
        return source == 0
                ? Optional.empty()
                : Optional.of(LastEventIdFinder.lastEvent(
                        source, plan.group(), new EntryId(lastTerm, plan.lastIndex()), commit));
    }

    public byte[] encode() {
        return new ByteWriter()
                .text(plan.group())
                .int64(plan.survivor())
                .int64(plan.lastIndex())
                .ids(plan.lost())
                .ids(plan.silent())
                .int64(lastTerm)
                .int64(source)
                .int64(commit)
                .toByteArray();
    }

    /** Decodes a response. Trailing bytes are ignored, so that later versions can add fields. */
    public static RecoverGroupResponse decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        GroupRecovery plan = new GroupRecovery(
                in.text("group"), in.int64("survivor"), in.int64("lastIndex"), in.ids("lost"), in.ids("silent"));
        return new RecoverGroupResponse(plan, in.int64("lastTerm"), in.int64("source"), in.int64("commit"));
    }
}
