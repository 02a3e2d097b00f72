package dev.coracle;

import dev.coracle.internal.foundation.base.MemberIds;
import java.util.List;

/**
 * Describes how {@link HostClient#recover} rebuilds a group from one surviving replica. The group keeps every command
 * in that replica's log, even those that were never acknowledged. Commands that were stored only on lost or
 * unresponsive replicas are lost, even if they were acknowledged.
 *
 * @param survivor the ID of the host whose replica has the most recent log
 * @param lastIndex the last index of the surviving replica's log
 * @param lost the IDs of the hosts that were removed or whose replicas are damaged
 * @param silent the IDs of the unresponsive hosts that have a replica. If these hosts are started before the recovery,
 *     fewer commands may be lost
 */
public record GroupRecovery(String group, long survivor, long lastIndex, List<Long> lost, List<Long> silent) {
    /** Creates a recovery description with unmodifiable copies of the lists. */
    public GroupRecovery {
        lost = List.copyOf(lost);
        silent = List.copyOf(silent);
    }

    /** Returns a human-readable text that says which replica survives and which commands may be lost. */
    public String text() {
        return "\"" + group + "\" continues from its replica on " + MemberIds.hostNameOf(survivor)
                + ", whose log ends at entry " + lastIndex
                + ". Later commands are lost, even acknowledged ones: only the replicas on the hosts " + lost
                + (silent.isEmpty() ? "" : " and on the unreachable hosts " + silent) + " can have them";
    }
}
