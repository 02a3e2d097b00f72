package dev.coracle.internal.status;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.rpc.MemberList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The reply to {@code CallKind.HOST_STATUS}. Later versions may add bytes after each group and at the end. */
public final class HostStatusCall {
    /** By their numbers on the wire. Only append to this list. */
    private static final List<GroupStatus.State> STATES =
            List.of(GroupStatus.State.STARTING, GroupStatus.State.RUNNING, GroupStatus.State.STOPPED);

    private HostStatusCall() {}

    public static byte[] encode(HostStatus status) {
        ByteWriter out = MemberList.writeMembers(status.hosts(), new ByteWriter().int64(status.id()));
        out.int32(status.groups().size());
        status.groups().forEach(group -> out.bytes(encodeGroup(group)));
        return out.toByteArray();
    }

    private static byte[] encodeGroup(GroupStatus group) {
        return new ByteWriter()
                .text(group.name())
                .text(group.type())
                .int64(group.clusterId())
                .int8(STATES.indexOf(group.state()))
                .int64(group.leader())
                .int64(group.term())
                .int64(group.commit())
                .int64(group.applied())
                .ids(group.voters())
                .int32(group.toleratedFailures())
                .text(group.problem().orElse(""))
                .toByteArray();
    }

    public static HostStatus decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        long id = in.int64("id");
        List<Member> hosts = MemberList.readMembers(in);
        List<GroupStatus> groups = new ArrayList<>();
        for (int i = in.count("groups", Integer.BYTES); i > 0; i--) {
            groups.add(readGroup(new ByteReader(in.bytes("group"))));
        }
        return new HostStatus(id, hosts, groups);
    }

    private static GroupStatus readGroup(ByteReader in) throws MalformedException {
        return new GroupStatus(
                in.text("name"),
                in.text("type"),
                in.int64("clusterId"),
                readState(in),
                in.int64("leader"),
                in.int64("term"),
                in.int64("commit"),
                in.int64("applied"),
                in.ids("voters"),
                in.int32("toleratedFailures"),
                Optional.of(in.text("problem")).filter(text -> !text.isEmpty()));
    }

    private static GroupStatus.State readState(ByteReader in) throws MalformedException {
        int number = in.int8("state");
        ByteReader.require(number < STATES.size(), "state", number + " is not known here");
        return STATES.get(number);
    }
}
