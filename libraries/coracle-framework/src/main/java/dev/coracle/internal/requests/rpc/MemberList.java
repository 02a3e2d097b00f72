package dev.coracle.internal.requests.rpc;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.raft.RawNode;
import java.util.List;

/**
 * The response to {@code MEMBERS}: the cluster's members, its leader, and the responding member's status.
 *
 * @param leader the leader's ID, or {@link RawNode#NONE} if unknown
 * @param cluster the cluster's ID and name
 * @param wrapsResults whether the member's result codec is {@code Codec.nullable}
 * @param kind the kind of application that the member runs
 * @param term the member's term
 * @param slowQuery the {@link #fingerprint} of a slow query that the member's state machine is running, or 0 if there
 *     is none
 * @param pinning whether the member's state machine is currently capturing its state for a snapshot
 */
public record MemberList(
        long leader,
        List<Member> members,
        ClusterIdentity cluster,
        boolean wrapsResults,
        String kind,
        long term,
        long slowQuery,
        boolean pinning) {
    private static final List<Member.Role> ROLES = List.of(Member.Role.LEADER, Member.Role.VOTER, Member.Role.LEARNER);

    /** Returns the leader's address, or an empty string if unknown. */
    public String leaderAddress() {
        return members.stream()
                .filter(member -> member.id() == leader)
                .map(Member::address)
                .findFirst()
                .orElse("");
    }

    /** Returns a fingerprint of an encoded query, made of its length and its CRC-32C. The fingerprint is never 0. */
    public static long fingerprint(byte[] query) {
        return (query.length + 1L) << Integer.SIZE | Integer.toUnsignedLong(Checksums.of(query));
    }

    ByteWriter write(ByteWriter out) {
        return writeMembers(members, out.int64(leader))
                .int64(cluster.id())
                .text(cluster.name())
                .bool(wrapsResults)
                .text(kind)
                .int64(term)
                .int64(slowQuery)
                .bool(pinning);
    }

    static MemberList read(ByteReader in) throws MalformedException {
        return new MemberList(
                in.int64("leader"),
                readMembers(in),
                new ClusterIdentity(in.int64("clusterId"), in.text("clusterName")),
                in.bool("wrapsResults"),
                in.text("kind"),
                in.int64("term"),
                in.int64("slowQuery"),
                in.bool("pinning"));
    }

    public static ByteWriter writeMembers(List<Member> members, ByteWriter out) {
        return out.list(
                members,
                (member, each) -> each.int64(member.id())
                        .int8(ROLES.indexOf(member.role()))
                        .text(member.address()));
    }

    public static List<Member> readMembers(ByteReader all) throws MalformedException {
        return List.copyOf(all.list("members", in -> {
            long id = in.int64("id");
            Member.Role role = in.oneOf("role", ROLES);
            ByteReader.require(
                    id != 0 && !RawNode.isLocalThread(id),
                    "id",
                    Long.toUnsignedString(id) + " is not a valid member id");
            return new Member(id, in.text("address"), role);
        }));
    }
}
