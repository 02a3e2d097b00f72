package dev.coracle.internal.management.status;

import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.List;

/**
 * Classifies the warnings of members and replicas, and their reasons for not being ready.
 */
public final class WarningClassifier {
    private WarningClassifier() {}

    /** Returns whether the warnings say that the state machine or the disk hangs. */
    public static boolean hangs(List<String> warnings) {
        return Warnings.from(warnings).hangs();
    }

    /** Returns whether the warnings say that the disk hangs or is full, so that no new entries are stored. */
    public static boolean storesNothing(List<String> warnings) {
        return Warnings.from(warnings).storesNothing();
    }

    /** Returns whether a member is unready because it knows no leader, or no longer hears from its leader. */
    public static boolean hearsNoLeader(String unreadyReason) {
        return PhraseMatcher.ofUnreadiness(unreadyReason) == Reason.NO_LEADER;
    }

    /** Returns whether a host is unready only because it is waiting for a group's replica. */
    static boolean waitsForReplica(String unreadyReason) {
        return PhraseMatcher.ofUnreadiness(unreadyReason) == Reason.AWAITS_REPLICA;
    }

    /** Returns whether the warnings say that a learner is waiting to be promoted. */
    static boolean awaitsVote(List<String> warnings) {
        return Warnings.from(warnings).has(Reason.AWAITS_VOTE, Reason.REPLICA_AWAITS_VOTE);
    }

    /**
     * Rewords a replica's warning for inclusion in its host's status. Release 10 detects a hang by searching warnings
     * for the phrase of {@link Reason#HANGS}. This method replaces that phrase, so that one hanging replica is not
     * reported as a hanging host.
     */
    public static String ofReplica(String text) {
        return text.replace(Reason.HANGS.words(), Reason.REPLICA_STALLS.words());
    }
}
