package dev.coracle;

import java.util.List;

/**
 * The result of checking whether a member or host can be stopped safely. The check does not account for other processes
 * that are about to be stopped, so check and stop one process at a time. Later versions may add record components, so
 * use the accessors rather than the constructor or record patterns.
 *
 * @param restartRefusals the reasons why a restart is unsafe: one sentence for each group that would be left without a
 *     working majority
 * @param newVolumeRefusals the reasons why wiping the data directory is unsafe: all {@code restartRefusals}, plus one
 *     sentence for each group that would permanently lose its majority or its last copy
 * @param remarks one sentence for each group that the restart check ignored, because the group is already unable to
 *     commit or is configured with fewer than three voters
 */
public record StopCheck(List<String> restartRefusals, List<String> newVolumeRefusals, List<String> remarks) {
    /** Creates a result with unmodifiable copies of the lists. */
    public StopCheck {
        restartRefusals = List.copyOf(restartRefusals);
        newVolumeRefusals = List.copyOf(newVolumeRefusals);
        remarks = List.copyOf(remarks);
    }

    /** Returns true if the process can safely be stopped and restarted with its existing data directory. */
    public boolean allowsRestart() {
        return restartRefusals.isEmpty();
    }

    /** Returns true if the process can safely be stopped and replaced by one with an empty data directory. */
    public boolean allowsNewVolume() {
        return newVolumeRefusals.isEmpty();
    }
}
