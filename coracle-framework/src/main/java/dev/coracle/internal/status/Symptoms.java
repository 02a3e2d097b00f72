package dev.coracle.internal.status;

import dev.coracle.node.text.Phrase;
import java.util.List;

/** Recognizes faults in the warnings and reasons of members and replicas. All releases state them only as these texts. */
public final class Symptoms {
    private Symptoms() {}

    /** Whether the state machine or the disk hangs. */
    public static boolean hangs(List<String> warnings) {
        return warnings.stream().anyMatch(Phrase.HANGS::isIn);
    }

    /** Whether the disk hangs or is full, so that no new entry is stored. */
    public static boolean storesNothing(List<String> warnings) {
        return warnings.stream()
                .anyMatch(warning -> Phrase.DISK_HANGS.begins(warning) || warning.equals(Phrase.DISK_FULL.words()));
    }

    /** Whether a member that is not ready knows no leader, or no longer hears the one that it names. */
    public static boolean hearsNoLeader(String unreadyReason) {
        return Phrase.NO_LEADER.begins(unreadyReason);
    }

    /** Whether a host is not ready only because of its groups. */
    static boolean waitsForReplica(String unreadyReason) {
        return Phrase.REPLICA.begins(unreadyReason);
    }

    /** Whether a learner has asked for a vote. */
    static boolean awaitsVote(List<String> warnings) {
        return warnings.stream().anyMatch(Phrase.AWAITS_VOTE::isIn);
    }

    /** Rewords a replica's text for its host's status. Otherwise status pages would conclude that the whole host hangs. */
    public static String ofReplica(String text) {
        return text.replace(Phrase.HANGS.words(), " hangs; ");
    }
}
