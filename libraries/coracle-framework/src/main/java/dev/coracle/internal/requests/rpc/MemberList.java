package dev.coracle.internal.requests.rpc;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.List;

/**
 * The response to {@link CallKind#MEMBERS}: the cluster's members, its leader, and the responding member's status.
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
    private static final Member.Role[] ROLES = {Member.Role.LEADER, Member.Role.VOTER, Member.Role.LEARNER};

    /**
     * The minimum number of bytes that one member takes in the response. They hold the member's ID, its role and the
     * length of its address.
     */
    private static final int MIN_BYTES = Long.BYTES + 1 + Integer.BYTES;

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

    public byte[] encode() {
        return writeMembers(members, new ByteWriter().int64(leader))
                .int64(cluster.id())
                .text(cluster.name())
                .bool(wrapsResults)
                .text(kind)
                .int64(term)
                .int64(slowQuery)
                .bool(pinning)
                .toByteArray();
    }

    /** Decodes a response. Trailing bytes are ignored, so that later versions can add fields. */
    static MemberList decode(byte[] bytes) throws MalformedException {
        return read(new ByteReader(bytes));
    }

    static MemberList read(ByteReader in) throws MalformedException {
        long leader = in.int64("leader");
        List<Member> members = readMembers(in);
        ClusterIdentity cluster = new ClusterIdentity(in.int64("clusterId"), in.text("clusterName"));
        return new MemberList(
                leader,
                members,
                cluster,
                in.bool("wrapsResults"),
                in.text("kind"),
                in.int64("term"),
                in.int64("slowQuery"),
                in.bool("pinning"));
    }

    public static ByteWriter writeMembers(List<Member> members, ByteWriter out) {
        out.int32(members.size());
        for (Member member : members) {
            out.int64(member.id()).int8(List.of(ROLES).indexOf(member.role())).text(member.address());
        }
        return out;
    }

    public static List<Member> readMembers(ByteReader in) throws MalformedException {
        List<Member> members = new ArrayList<>();
        for (int i = in.count("members", MIN_BYTES); i > 0; i--) {
            long id = in.int64("id");
            int role = in.int8("role");
            ByteReader.require(role < ROLES.length, "role", role + " is not known here");
            ByteReader.require(
                    id != 0 && !RawNode.isLocalThread(id),
                    "id",
                    Long.toUnsignedString(id) + " is not a valid member id");
            members.add(new Member(id, in.text("address"), ROLES[role]));
        }
        return List.copyOf(members);
    }
}
