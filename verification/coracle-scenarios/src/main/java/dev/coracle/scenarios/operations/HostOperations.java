package dev.coracle.scenarios.operations;

import dev.coracle.ClusterClient;
import dev.coracle.MemberChanges;
import dev.coracle.internal.access.FrameworkAccess;
import java.util.List;
import java.util.SplittableRandom;

/** The operations that drain, remove and replace hosts. Each operation returns whether it was performed. */
record HostOperations(
        TestClusterMachines site, ClusterHostManager fleet, AdminOperationLocks groups, ConditionPoller waiting) {
    boolean pauseMoves(SplittableRandom random) {
        return groups.with(List.of(AdminOperationLocks.HOSTS), () -> {
            waiting.call("pause-moves", () -> fleet.client().pauseMoves());
            waiting.pause(random.nextInt(40));
            waiting.call("resume-moves", () -> fleet.client().resumeMoves());
            return true;
        });
    }

    boolean drain(int machine) {
        return groups.with(List.of(AdminOperationLocks.HOSTS), () -> {
            long id = fleet.idOf(machine);
            waiting.call("drain " + id, () -> fleet.client().drain(id));
            try (ClusterClient cluster = FrameworkAccess.get()
                    .open(
                            ClusterClient.builder().addresses(fleet.addresses()).requestTimeout(fleet.requestTimeout()),
                            site.world())) {
                waiting.call(
                        "promote " + id,
                        () -> cluster.change(MemberChanges.none().promote(id)));
            }
            return true;
        });
    }

    /** Removes a machine's host from the cluster, and then starts a new host on that machine. */
    boolean remove(int machine) {
        return groups.with(List.of(AdminOperationLocks.HOSTS), () -> {
            long id = fleet.idOf(machine);
            waiting.call("remove " + id, () -> fleet.client().remove(id));
            waiting.get(site.stop(machine));
            site.wipe(machine);
            fleet.join(machine, 0);
            return true;
        });
    }

    /**
     * Wipes a host's data, and replaces the host with a new one. No group may be restored or recovered at the same
     * time, so this operation locks all groups. A restored or recovered group starts with a single replica, which the
     * wipe could destroy.
     */
    boolean replaceLost(int machine, boolean removesFirst) {
        return groups.withEverything(() -> {
            long id = fleet.idOf(machine);
            fleet.awaitPlacement();
            waiting.untilNone(
                    "can-stop " + id,
                    () -> waiting.get(fleet.client().canStop(id)).newVolumeRefusals());
            waiting.get(site.stop(machine));
            site.wipe(machine);
            if (removesFirst) {
                waiting.call("remove --lost " + id, () -> fleet.client().removeLost(id));
            }
            fleet.join(machine, removesFirst ? 0 : id);
            fleet.awaitPlacement();
            return true;
        });
    }
}
