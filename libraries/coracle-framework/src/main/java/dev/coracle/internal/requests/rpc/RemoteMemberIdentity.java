package dev.coracle.internal.requests.rpc;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.WireFormat;
import org.jspecify.annotations.Nullable;

/**
 * The identity of the member that listens at an address.
 *
 * @param incarnation identifies the member's data directory
 */
public record RemoteMemberIdentity(long clusterId, long id, long incarnation) {
    public static final WireFormat<RemoteMemberIdentity> FORMAT =
            fieldsOf(RemoteMemberIdentity.class).exact("identity");

    /**
     * Checks a member's data directory ID (incarnation) against the recorded one.
     *
     * @param known the recorded incarnation, or 0 if there is none
     * @return the reason for refusing the member, or null to accept it
     */
    public static @Nullable String refusal(long id, long known, long actual) {
        if (known == 0 || known == actual) {
            return null;
        }
        return MemberIds.nameOf(id) + " is registered with the data directory " + Long.toHexString(known)
                + ", this one is " + Long.toHexString(actual)
                + ": its directory was emptied or replaced, and its votes and acknowledged entries are lost."
                + " Start it with its original directory, not an older copy; or let it join the cluster as a"
                + " new member, with an empty directory";
    }
}
