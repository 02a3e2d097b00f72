package dev.coracle.internal.foundation.base;

import dev.coracle.raft.ConfState;
import java.util.Collection;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Helpers for formatting and sorting member IDs, which are unsigned 64-bit numbers. */
public final class MemberIds {

    /** The highest valid host ID. */
    public static final long MAX_HOST_ID = 0xffff_ffffL;

    /**
     * Matches "node" followed by the member ID of a replica that was added after its group's creation. Such IDs have at
     * least ten digits.
     */
    private static final Pattern MEMBER = Pattern.compile("\\bnode (\\d{10,18})\\b");

    private MemberIds() {}

    /**
     * Returns a member's name for error messages and logs, such as "member 3". The large ID of a replica that has moved
     * keeps its {@linkplain #wireNameOf wire name}, by which every version finds it and replaces it with its host's ID.
     */
    public static String nameOf(long id) {
        return id >>> Integer.SIZE > 0 ? wireNameOf(id) : "member " + id;
    }

    /** Returns the name by which released versions recognize a member in a message, such as "node 3". */
    public static String wireNameOf(long id) {
        return "node " + Long.toUnsignedString(id);
    }

    /** Returns a host's name for error messages and logs, such as "host 3". */
    public static String hostNameOf(long id) {
        return "host " + Long.toUnsignedString(id);
    }

    /** Returns a new, empty map that is sorted by unsigned ID. */
    public static <T> SortedMap<Long, T> byId() {
        return new TreeMap<>(Long::compareUnsigned);
    }

    /** Returns a new set of the given IDs, in unsigned order. */
    public static SortedSet<Long> sorted(Collection<Long> ids) {
        SortedSet<Long> sorted = new TreeSet<>(Long::compareUnsigned);
        sorted.addAll(ids);
        return sorted;
    }

    /** Returns the IDs of all voters and learners, including both sides of a joint configuration. */
    public static SortedSet<Long> allOf(ConfState configuration) {
        SortedSet<Long> ids = sorted(configuration.voters());
        ids.addAll(configuration.votersOutgoing());
        ids.addAll(configuration.learners());
        ids.addAll(configuration.learnersNext());
        return ids;
    }

    /**
     * Replaces the member IDs in a message about a hosted group with host IDs, which are the IDs that operators know.
     */
    public static String namingHosts(String text) {
        return MEMBER.matcher(text).replaceAll(member -> nameOf(hostOf(Long.parseLong(member.group(1)))));
    }

    /** Extracts the host ID from a replica's member ID. */
    public static long hostOf(long memberId) {
        return memberId & MAX_HOST_ID;
    }
}
