package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** Planted bugs in slow reads and in the consistency of clients' reads. Each names the promise that must detect it. */
final class ConsistencyBugs {
    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "an unfinished read has no deadline",
                    "EVERY_REQUEST_ENDS",
                    "internal/requests/command/UnfinishedReads.java",
                    "if (checking || reads.isEmpty()) {",
                    "if (true) {"),
            new Mutant(
                    "readAsync ignores its consistency",
                    "READS_ARE_FRESH",
                    "internal/requests/read/LocalReadService.java",
                    "request = requestFor(consistency);",
                    "request = requestFor(Consistency.STALE);"),
            new Mutant(
                    "a client's lease query is stale",
                    "READS_ARE_FRESH",
                    "internal/requests/command/CommandSender.java",
                    "consistency == Consistency.STALE",
                    "consistency != Consistency.LINEARIZABLE"),
            new Mutant(
                    "a store member's lease read is stale",
                    "READS_ARE_FRESH",
                    "store/internal/member/RunningStoreMember.java",
                    "ownQuestions.ask(question, consistency,",
                    "ownQuestions.ask(question, consistency == Consistency.LEASE ? Consistency.STALE : consistency,"),
            new Mutant(
                    "a client's lease query asks a majority",
                    "LEASES_SAVE_A_ROUND_TRIP",
                    "internal/requests/command/QueryTask.java",
                    "? LEASE_QUERY :",
                    "? QUERY :"),
            new Mutant(
                    "a replaying member serves stale reads",
                    "ONLY_SETTLED_MEMBERS_SERVE",
                    "internal/requests/local/MembershipAndLeaderTracker.java",
                    "node.hasReplayed() && replica.membership().configuration().contains(node.id())",
                    "true"),
            new Mutant(
                    "a stale query that has started is retried",
                    "STALE_QUERIES_START_ONCE",
                    "internal/requests/route/InFlightCall.java",
                    "return route.servesStaleQueries()",
                    "return false"),
            new Mutant(
                    "a new client needs a leader for stale queries",
                    "STALE_READS_NEED_NO_MAJORITY",
                    "internal/management/client/ClusterLeaderLocator.java",
                    "cluster.onNoLeader(reply);",
                    ""),
            new Mutant(
                    "a client of hosts sends stale queries to the leader",
                    "STALE_READS_NEED_NO_MAJORITY",
                    "internal/hosts/client/ClientGroupLocator.java",
                    "known == null ? List.of() : replicasOf(known.metadata)",
                    "List.of()"),
            new Mutant(
                    "a client stays with an isolated member",
                    "STALE_READS_FOLLOW_THE_MAJORITY",
                    "internal/requests/route/StaleReadLocator.java",
                    "if (last != null && last.keepsUp) {",
                    "if (last != null) {"),
            new Mutant(
                    "replace compares with a stale value",
                    "UPDATES_IGNORE_CONSISTENCY",
                    "store/internal/facade/PrefixBasedStoreMap.java",
                    "read(spanOf(key), Consistency.LINEARIZABLE)",
                    "read(spanOf(key), consistency)"));

    private ConsistencyBugs() {}
}
