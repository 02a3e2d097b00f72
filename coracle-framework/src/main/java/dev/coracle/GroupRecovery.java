package dev.coracle;

import dev.coracle.internal.base.Ids;
import java.util.List;

/**
 * How {@link HostClient#recover} makes a group anew from one of its replicas. Commands that only the lost or silent replicas had
 * stored are lost, even if they were acknowledged. All that the survivor has stored counts, even if it was not.
 *
 * @param survivor the id of the host whose replica has the most recent log
 * @param lastIndex the end of that log
 * @param lost the hosts that were removed, or whose replicas are damaged
 * @param silent the hosts with replicas that do not answer. Starting them first may save commands
 */
public record GroupRecovery(String group, long survivor, long lastIndex, List<Long> lost, List<Long> silent) {
    /** Copies the lists. */
    public GroupRecovery {
        lost = List.copyOf(lost);
        silent = List.copyOf(silent);
    }

    /** The same in words, for an operator. */
    public String text() {
        return "\"" + group + "\" goes on from its replica on " + Ids.nameOf(survivor) + ", whose log ends at entry "
                + lastIndex
                + ". Later commands are lost, even acknowledged ones: only the replicas on the hosts " + lost
                + (silent.isEmpty() ? "" : " and on the silent hosts " + silent) + " can have them";
    }
}
