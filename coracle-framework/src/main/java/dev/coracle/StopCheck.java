package dev.coracle;

import java.util.List;

/**
 * Whether a member or a host may be stopped now. The answer is of one moment, and reserves nothing: stop one process at a time.
 * Later versions may add components: use the accessors.
 *
 * @param restartRefusals a sentence for each group that would be left without a majority that can commit
 * @param newVolumeRefusals those sentences, and one for each group that would lose its majority or its last copy for good
 * @param remarks a sentence for each group that refuses no restart, because it cannot commit anyway or has fewer than three
 *     voters by design
 */
public record StopCheck(List<String> restartRefusals, List<String> newVolumeRefusals, List<String> remarks) {
    /** Copies the lists. */
    public StopCheck {
        restartRefusals = List.copyOf(restartRefusals);
        newVolumeRefusals = List.copyOf(newVolumeRefusals);
        remarks = List.copyOf(remarks);
    }

    /** Whether the process may stop, and return with its data directory. */
    public boolean allowsRestart() {
        return restartRefusals.isEmpty();
    }

    /** Whether the process may stop, and be replaced by one with an empty data directory. */
    public boolean allowsNewVolume() {
        return newVolumeRefusals.isEmpty();
    }
}
