package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that are planted in the shared log and in the routing of hosts. The rule of each is the invariant that must find it. */
final class HostBugs {
    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a stopping leader looks for a successor only once",
                    "RUNNING_APPLICATIONS_LEAD",
                    "internal/assembly/member/RunningLeaderPreference.java",
                    "!retryScheduled.getAndSet(true)",
                    "retryScheduled.get()"),
            new Mutant(
                    "the journal is not synced",
                    "DURABLE_BEFORE_SAID",
                    "wal/shared/SharedJournal.java",
                    "                wal.sync();\n",
                    "                wal.makeRoom(walGroup, 0);\n"),
            new Mutant(
                    "a summary names entries that were not synced",
                    "NOTHING_FORGOTTEN",
                    "wal/shared/EntryFileStore.java",
                    "file.sync();",
                    ""),
            new Mutant(
                    "a summary names a file whose directory was not synced",
                    "NOTHING_FORGOTTEN",
                    "wal/shared/EntryFileStore.java",
                    "disk.syncDirectory(directoryOf(key));",
                    ""),
            new Mutant(
                    "the replay of the journal loses votes",
                    "NEVER_BACK",
                    "wal/shared/JournalRecordCodec.java",
                    "group.append(0, in.state(), List.of());",
                    "in.state();"),
            new Mutant(
                    "a full disk stops a host that records its members",
                    "FULL_DISKS_WAIT",
                    "internal/management/membership/MembershipFileWriter.java",
                    "directory.isFull() &&",
                    "!directory.isFull() &&"),
            new Mutant(
                    "a key's checksum is taken as signed",
                    "REQUESTS_REACH_THEIR_GROUP",
                    "Shards.java",
                    "(int) (checksum.getValue() % clients.size())",
                    "Math.floorMod((int) checksum.getValue(), clients.size())"),
            new Mutant(
                    "a text key is encoded in Latin-1",
                    "REQUESTS_REACH_THEIR_GROUP",
                    "Shards.java",
                    "StandardCharsets.UTF_8",
                    "StandardCharsets.ISO_8859_1"),
            new Mutant(
                    "a client has one route for all groups of a type",
                    "REQUESTS_REACH_THEIR_GROUP",
                    "internal/hosts/client/GroupRouteCache.java",
                    "current(expected, type.template().maxEntryBytes, traces, known -> false)",
                    "groups.computeIfAbsent(new ExpectedGroupDescriptor(type.name(), type.name(), type.template().kind, set, shards, schema), same -> newGroup(expected, type.template().maxEntryBytes, traces))"),
            new Mutant(
                    "a client repeats a command whose connection broke",
                    "CERTAINTY",
                    "internal/hosts/client/GroupLeaderHostLocator.java",
                    "RpcClientUtils.leaderFailure(error, host).kind()",
                    "Failure.Kind.NO_LEADER"),
            new Mutant(
                    "a replaced host is removed before its groups have dropped it",
                    "CERTAINTY",
                    "internal/management/membership/RemoveMemberTask.java",
                    "local.rules().awaitRelease(local, List.of(id), deadlineNanos, reply);\n            } else if (lastVoter)",
                    "reply.done(VoidResult.DONE);\n            } else if (lastVoter)"),
            new Mutant(
                    "a host may stop whatever the others do",
                    "MAINTENANCE_KEEPS_MAJORITY",
                    "internal/management/status/QuorumAnalysis.java",
                    "if (enough && leaderAgrees) {",
                    "if (enough || leaderAgrees || id > 0) {"),
            new Mutant(
                    "a host waits for a group without a leader for ever",
                    "MAINTENANCE_ENDS",
                    "internal/hosts/replicas/HostStartupReadiness.java",
                    "return stalledNanos >= patienceNanos",
                    "return stalledNanos < -patienceNanos"),
            new Mutant(
                    "a host is ready although its replica has failed to start",
                    "BAD_RELEASES_HALT",
                    "internal/hosts/replicas/HostStartupReadiness.java",
                    " && others.stream().allMatch(HostStartupReadiness::hasStopped))",
                    ")"),
            new Mutant(
                    "a group that has stopped everywhere counts as served",
                    "TROUBLE_IS_REPORTED",
                    "GroupCounts.java",
                    "counts.leaderless + counts.stopped",
                    "counts.leaderless"),
            new Mutant(
                    "one host swaps the messages of two groups",
                    "DURABLE_BEFORE_SAID",
                    "internal/hosts/replicas/ReplicaFactory.java",
                    "group.id(),\n                                    placed.memberId(),",
                    "placed.host() == 3 && group.id() <= 2 ? 3 - group.id() : group.id(), placed.memberId(),"));

    private HostBugs() {}
}
