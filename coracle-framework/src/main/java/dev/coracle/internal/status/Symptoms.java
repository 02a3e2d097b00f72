package dev.coracle.internal.status;

import java.util.List;

/** Recognizes faults in the warnings and reasons of members and replicas. All releases state them only as these texts. */
public final class Symptoms {
    /** Begins a host's sentence about one of its replicas. Status pages recognize those by these words. */
    public static final String REPLICA = "its replica of ";

    private static final String HANGS = " hangs: ";

    private Symptoms() {}

    /** Whether the state machine or the disk hangs. */
    public static boolean hangs(List<String> warnings) {
        return warnings.stream().anyMatch(warning -> warning.contains(HANGS));
    }

    /** Whether the disk hangs or is full, so that no new entry is stored. */
    public static boolean storesNothing(List<String> warnings) {
        return warnings.stream()
                .anyMatch(
                        warning -> warning.startsWith("its disk" + HANGS) || warning.equals("its disk is nearly full"));
    }

    /** Whether a member that is not ready knows no leader, or no longer hears the one that it names. */
    public static boolean hearsNoLeader(String unreadyReason) {
        return unreadyReason.startsWith("it knows no leader");
    }

    /** Whether a host is not ready only because of its groups. */
    static boolean waitsForReplica(String unreadyReason) {
        return unreadyReason.startsWith(REPLICA);
    }

    /** Whether a learner has asked for a vote. */
    static boolean awaitsVote(List<String> warnings) {
        return warnings.stream().anyMatch(warning -> warning.contains(" does not vote yet: "));
    }

    /** Rewords a replica's text for its host's status. Otherwise status pages would conclude that the whole host hangs. */
    public static String ofReplica(String text) {
        return text.replace(HANGS, " hangs; ");
    }
}
