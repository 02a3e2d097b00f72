package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.raft.ConfState;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The replicated table of member addresses, removed members and used IDs. Immutable, and equal on all members at the
 * same index. Every snapshot includes the table, so that addresses survive the compaction of the entries that carried
 * them.
 *
 * <p>Removed IDs are kept forever, at eight bytes each, because a node that was down during its removal may return.
 *
 * @param members the details of each member, sorted by unsigned ID
 * @param removed the IDs of former members
 * @param nextId the next free ID, which is higher than every ID that was ever used or reserved
 * @param required the minimum version that every member has, and that joining nodes must have
 * @param rehearsal the ID of the cluster that is a rehearsal, or 0 for none. A cluster that is restored from a
 *     rehearsal's backup has another ID, so only the options of that restore decide whether it is a rehearsal.
 */
public record MemberTable(
        SortedMap<Long, Details> members,
        SortedSet<Long> removed,
        long nextId,
        CompatibilityVersion required,
        long rehearsal) {
    /** The empty member table, which is the state before the first log entry. */
    public static final MemberTable EMPTY = new MemberTable(MemberIds.byId(), ids(), 1, CompatibilityVersion.NONE);

    /**
     * The latest version of this table's encoding. Encoding 2 adds the minimum software version that members must have,
     * encoding 3 adds the flag that requires disk-based state machines, and encoding 4 adds the rehearsal. A table is
     * always written in the oldest encoding that can represent it.
     */
    private static final int VERSION = 4;

    /**
     * A member's address and data directory ID.
     *
     * @param address the member's address, or empty if unknown
     * @param incarnation the ID of the member's data directory, or 0 if not known yet
     */
    public record Details(String address, long incarnation) {
        public static final Details NOTHING = new Details("", 0);

        /**
         * Returns a copy with the given address and incarnation (data directory ID). An empty new address is ignored.
         * The new incarnation is used only if the current one is unknown (0).
         */
        Details updated(String newAddress, long newIncarnation) {
            return new Details(
                    newAddress.isEmpty() ? address : newAddress, incarnation == 0 ? newIncarnation : incarnation);
        }
    }

    public MemberTable {
        members = Collections.unmodifiableSortedMap(members);
        removed = Collections.unmodifiableSortedSet(removed);
    }

    public MemberTable(
            SortedMap<Long, Details> members, SortedSet<Long> removed, long nextId, CompatibilityVersion required) {
        this(members, removed, nextId, required, 0);
    }

    public boolean isRehearsal(long clusterId) {
        return rehearsal != 0 && rehearsal == clusterId;
    }

    public MemberTable withRehearsal(long clusterId) {
        return new MemberTable(members, removed, nextId, required.max(CompatibilityVersion.LEVEL_10), clusterId);
    }

    private static SortedSet<Long> ids() {
        return new TreeSet<>(Long::compareUnsigned);
    }

    /** Returns a member's details, or null if the ID is not that of a member. */
    public @Nullable Details member(long id) {
        return members.get(id);
    }

    /**
     * Returns a copy in which {@code nextId} is incremented, which reserves the previous value for a joining member.
     */
    MemberTable withReserved() {
        return new MemberTable(members, removed, nextId + 1, required, rehearsal);
    }

    MemberTable withRequired(CompatibilityVersion version) {
        return new MemberTable(members, removed, nextId, required.max(version), rehearsal);
    }

    /** Returns a copy with a member's details updated, or this table if the ID is not that of a member. */
    MemberTable withDetails(long id, String address, long incarnation) {
        Details known = members.get(id);
        if (known == null) {
            return this;
        }
        SortedMap<Long, Details> changed = MemberIds.byId();
        changed.putAll(members);
        changed.put(id, known.updated(address, incarnation));
        return new MemberTable(changed, removed, nextId, required, rehearsal);
    }

    /**
     * Returns the member table that results from switching to the given Raft configuration. Members that are not in the
     * configuration are recorded as removed.
     *
     * @param updates the addresses and data directory IDs that the configuration change carries, by member ID
     */
    public MemberTable withConfiguration(ConfState configuration, SortedMap<Long, Details> updates) {
        SortedMap<Long, Details> current = MemberIds.byId();
        SortedSet<Long> gone = ids();
        gone.addAll(removed);
        gone.addAll(members.keySet());
        long next = nextId;
        for (long id : MemberIds.allOf(configuration)) {
            Details known = members.getOrDefault(id, Details.NOTHING);
            Details update = updates.getOrDefault(id, Details.NOTHING);
            current.put(id, known.updated(update.address(), update.incarnation()));
            gone.remove(id);
            next = Long.compareUnsigned(id, next) >= 0 ? id + 1 : next;
        }
        return new MemberTable(current, gone, next, required, rehearsal);
    }

    /** Returns whether the table has exactly the configuration's members. */
    boolean matches(ConfState configuration) {
        return withConfiguration(configuration, MemberIds.byId())
                .members
                .keySet()
                .equals(members.keySet());
    }

    byte[] encode() {
        ByteWriter out = new ByteWriter()
                .int8(rehearsal != 0 ? VERSION : required.isNone() ? 1 : required.isFlagged() ? 3 : 2)
                .int64(nextId)
                .int32(members.size());
        members.forEach((id, known) -> out.int64(id).text(known.address).int64(known.incarnation));
        out.ids(removed);
        if (!required.isNone()) {
            required.write(out);
        }
        return (rehearsal == 0 ? out : out.int64(rehearsal)).toByteArray();
    }

    static MemberTable decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        int version = in.int8("version");
        ByteReader.require(
                version >= 1 && version <= VERSION, "version", version + " is not known here, update this node");
        long nextId = in.int64("nextId");
        SortedMap<Long, Details> members = MemberIds.byId();
        for (int i = in.count("members", 20); i > 0; i--) {
            members.put(in.int64("id"), new Details(in.text("address"), in.int64("incarnation")));
        }
        SortedSet<Long> removed = MemberIds.sorted(in.ids("removed"));
        CompatibilityVersion required = version == 1 ? CompatibilityVersion.NONE : CompatibilityVersion.read(in);
        long rehearsal = version == VERSION ? in.int64("rehearsal") : 0;
        in.end("table");
        return new MemberTable(members, removed, nextId, required, rehearsal);
    }
}
