package dev.coracle.testkit.internal.check;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.ViolationSink;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that the cluster's catalog of groups never assigns the same ID twice, on any host
 * ({@link Invariant#NUMBERS_USED_ONCE}).
 */
public final class CatalogueIdReuseChecker {
    private final ViolationSink violations;

    /**
     * Maps each identifier seen so far, such as a group name or cluster ID, to a description of what it first
     * identified.
     */
    private final Map<String, String> meanings = new HashMap<>();

    public CatalogueIdReuseChecker(ViolationSink violations) {
        this.violations = violations;
    }

    /** Checks that the IDs of a starting replica have not been used for another group or member. */
    public void onStart(World.Replica replica) {
        String member = "member " + replica.memberId() + " of " + replica.group();
        require("the name " + replica.group(), "group " + replica.groupId());
        require("the group id " + replica.groupId(), replica.group());
        require("the cluster id " + replica.clusterId(), replica.group());
        require(member, "key " + replica.key());
        require("the key " + replica.key() + " on host " + (int) replica.memberId(), member);
    }

    private void require(String number, String meaning) {
        String first = meanings.putIfAbsent(number, meaning);
        if (first != null && !first.equals(meaning)) {
            violations.report(Invariant.NUMBERS_USED_ONCE, number + " stands for " + first + " and for " + meaning);
        }
    }
}
