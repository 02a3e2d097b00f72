package dev.coracle.internal.management.status;

import dev.coracle.node.text.Phrase;
import java.util.List;

/**
 * Classifies the warnings of members and replicas, and their reasons for not being ready. Matches on the message text,
 * because that is the only form in which all releases report faults.
 */
public final class WarningClassifier {
    private WarningClassifier() {}

    /** Returns whether the warnings say that the state machine or the disk hangs. */
    public static boolean hangs(List<String> warnings) {
        return warnings.stream().anyMatch(Phrase.HANGS::isIn);
    }

    /** Returns whether the warnings say that the disk hangs or is full, so that no new entries are stored. */
    public static boolean storesNothing(List<String> warnings) {
        return warnings.stream()
                .anyMatch(warning -> Phrase.DISK_HANGS.begins(warning) || warning.equals(Phrase.DISK_FULL.words()));
    }

    /** Returns whether a member is unready because it knows no leader, or no longer hears from its leader. */
    public static boolean hearsNoLeader(String unreadyReason) {
        return Phrase.NO_LEADER.begins(unreadyReason);
    }

    /** Returns whether a host is unready only because it is waiting for a group's replica. */
    static boolean waitsForReplica(String unreadyReason) {
        return Phrase.REPLICA.begins(unreadyReason);
    }

    /** Returns whether the warnings say that a learner is waiting to be promoted. */
    static boolean awaitsVote(List<String> warnings) {
        return warnings.stream().anyMatch(Phrase.AWAITS_VOTE::isIn);
    }

    /**
     * Rewords a replica's warning for inclusion in its host's status. Status pages detect a hang by searching warnings
     * for the text {@code Phrase.HANGS}. This method replaces that text, so that one hanging replica is not reported as
     * a hanging host.
     */
    public static String ofReplica(String text) {
        return text.replace(Phrase.HANGS.words(), Phrase.REPLICA_HANGS.words());
    }
}
