package dev.coracle.internal.catalogue;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.util.regex.Pattern;

/**
 * A replica that the catalogue has placed on a host.
 *
 * @param memberId its id in the group: the number of the group's additions up to its own, and in the lower half its host's id
 * @param key its key in the host's log. No other replica has had it, except the survivor from which a group was recovered
 * @param leaving whether the group is to remove it. Its host runs it until the catalogue has forgotten it
 */
public record ReplicaRow(long memberId, long key, boolean leaving) {
    /** The highest id of a host. */
    public static final long MAX_HOST_ID = 0xffff_ffffL;

    /** As {@code Ids.nameOf} writes the id of a replica that was added after its group's creation. */
    private static final Pattern MEMBER = Pattern.compile("\\bnode (\\d{10,18})\\b");

    /** Replaces the members in a text about a hosted group by their hosts, which are what operators know. */
    public static String namingHosts(String text) {
        return MEMBER.matcher(text).replaceAll(member -> Ids.nameOf(hostOf(Long.parseLong(member.group(1)))));
    }

    /** The id of the host of a member. */
    public static long hostOf(long memberId) {
        return memberId & MAX_HOST_ID;
    }

    public long host() {
        return hostOf(memberId);
    }

    void write(ByteWriter out) {
        out.int64(memberId).int64(key).bool(leaving);
    }

    static ReplicaRow read(ByteReader in) throws MalformedException {
        return new ReplicaRow(in.int64("memberId"), in.int64("key"), in.bool("leaving"));
    }
}
