package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that are planted in the placing and moving of replicas. The rule of each is the invariant that must find it. */
final class PlacementBugs {
    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "the source leaves before the target votes",
                    "MOVES_ADD_FIRST",
                    "internal/hosts/members/MembershipChangePlan.java",
                    "allVote && (assignment",
                    "(assignment"),
            new Mutant(
                    "a replica that returns to a host has its old id",
                    "NUMBERS_USED_ONCE",
                    "internal/hosts/catalogue/GroupCatalogueCommandApplier.java",
                    "new ReplicaMetadata((long) additions << Integer.SIZE | host,",
                    "new ReplicaMetadata(assignment == null ? (long) additions << Integer.SIZE | host : host,"),
            new Mutant(
                    "moves go on when the hosts are even",
                    "PLACEMENT_SETTLES",
                    "internal/hosts/planner/HostLoadRanking.java",
                    "return difference >= 2 ||",
                    "return difference >= 1 ||"),
            new Mutant(
                    "nothing moves to a new host",
                    "PLACEMENT_SETTLES",
                    "internal/hosts/planner/PlacementPlanner.java",
                    "movable.forEach(this::evenOut);",
                    ""),
            new Mutant(
                    "a move ignores the heap of its target",
                    "MOVES_FIT",
                    "internal/hosts/planner/HostFreeCapacityCalculator.java",
                    "return fitsHeap(group, host) &&",
                    "return"),
            new Mutant(
                    "a move ignores the disk of its target",
                    "MOVES_FIT",
                    "internal/hosts/planner/HostFreeCapacityCalculator.java",
                    " && fitsDisk(group, host);",
                    ";"),
            new Mutant(
                    "a target loads whatever arrives",
                    "HEAPS_KEEP_ROOM",
                    "internal/hosts/replicas/IncomingReplicaCapacityGuard.java",
                    "if (heap.isFull()) {",
                    "if (heap.isFull() && ended) {"),
            new Mutant(
                    "a target takes garbage for a full heap",
                    "PLACEMENT_SETTLES",
                    "internal/hosts/replicas/HeapGauge.java",
                    "threads.collectGarbage();",
                    ""),
            new Mutant(
                    "source and target both vote",
                    "ZONES_ARE_DISPENSABLE",
                    "internal/management/membership/ChangeMembersTask.java",
                    "if (yielding != RawNode.NONE) {",
                    "if (yielding < RawNode.NONE) {"),
            new Mutant(
                    "a new host is ready while copies are missing",
                    "MAINTENANCE_KEEPS_MAJORITY",
                    "internal/management/membership/LogBasedMembershipProtocol.java",
                    "directory.setAwaitsCopies(host && !learner);",
                    ""),
            new Mutant(
                    "zones do not count",
                    "ZONES_ARE_DISPENSABLE",
                    "internal/hosts/planner/HostLoadRanking.java",
                    "int dispensable = Math.max(1, (replicas - 1) / 2);",
                    "int dispensable = replicas;"),
            new Mutant(
                    "a replica that has moved keeps its files",
                    "MOVES_LEAVE_NOTHING",
                    "internal/hosts/replicas/ReplicaLifecycleManager.java",
                    "            drop(old);",
                    ""),
            new Mutant(
                    "a name is free as soon as its group is deleted",
                    "ENDED_GROUPS_ARE_SILENT",
                    "internal/hosts/catalogue/DeletedGroupRecords.java",
                    "next.values().removeIf(PendingGroupDeletion::isComplete);",
                    "next.clear();"),
            new Mutant(
                    "a client follows its name to a successor",
                    "SUCCESSORS_ARE_APART",
                    "internal/hosts/client/ClientGroupLocator.java",
                    "first = earliest != null && earliest.rootId == rootId ? earliest : place;",
                    ""),
            new Mutant(
                    "the messages to a group that does not exist are dropped",
                    "CREATED_GROUPS_KEEP_ALL",
                    "internal/state/effects/EffectEntryApplier.java",
                    "if (!message.isReturn()) {",
                    "if (message.isReturn()) {"));

    private PlacementBugs() {}
}
