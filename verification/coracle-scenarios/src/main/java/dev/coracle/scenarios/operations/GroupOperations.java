package dev.coracle.scenarios.operations;

import dev.coracle.DeletionReport;
import dev.coracle.PlacementStatus;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** The operations that create, delete and move groups. Each operation returns whether it was performed. */
record GroupOperations(
        TestClusterMachines site,
        ClusterHostManager fleet,
        AdminOperationLocks groups,
        ConditionPoller waiting,
        ApplicationUnderTest business) {
    /** Creates a group at run time (a tenant). If all tenant names are in use, deletes a tenant first. */
    boolean create(SplittableRandom random) {
        if (business.tenants().isEmpty()) {
            return false;
        }
        List<String> free = business.tenants().stream()
                .filter(name -> !groups.existing().contains(name))
                .toList();
        String name = AdminOperationLocks.any(free.isEmpty() ? business.tenants() : free, random);
        return groups.with(List.of(name), () -> {
            delete(name, random);
            create(name, business.type(), List.of(name));
            groups.add(name);
            return true;
        });
    }

    private void create(String name, String type, List<String> parts) {
        parts.forEach(part -> business.reports().beforeChange(part, new GroupLifecycleChange.Creation()));
        waiting.call("create " + name, () -> fleet.client().create(name, type));
        parts.forEach(business.reports()::afterChange);
    }

    boolean delete(SplittableRandom random) {
        List<String> created = groups.existing().stream()
                .filter(name -> !business.declaredGroups().contains(name))
                .toList();
        if (created.isEmpty() && business.tenants().isEmpty()) {
            return false;
        }
        String name = AdminOperationLocks.any(created.isEmpty() ? business.tenants() : created, random);
        return groups.with(List.of(name), () -> delete(name, random));
    }

    private boolean delete(String name, SplittableRandom random) {
        if (!groups.existing().contains(name)) {
            return false;
        }
        if (business.tenants().contains(name) && random.nextInt(3) == 0) {
            deleteAfterReturn(name, random);
        } else {
            delete(name, List.of(name), random);
        }
        groups.remove(name);
        return true;
    }

    /**
     * Tests that deleting a group does not return a message to its sender a second time. The test drops the tenant
     * group's delivery acknowledgments, so that the sender considers its message undelivered. It sends a message that
     * the tenant refuses and returns, and then deletes the tenant.
     */
    private void deleteAfterReturn(String tenant, SplittableRandom random) {
        String sender = AdminOperationLocks.any(business.declaredGroups(), random);
        long clusterId = fleet.clusterIdOf(tenant);
        site.setReceiptsLost(clusterId, true);
        waiting.attempt(
                "an unwanted message to " + tenant, () -> business.sendUnwanted(fleet.client(), sender, tenant));
        waiting.pause(5);
        delete(tenant, List.of(tenant), random);
        site.setReceiptsLost(clusterId, false);
    }

    /**
     * Deletes and recreates the shard set that the application allows to be deleted, following the procedure in
     * Coracle's documentation. The other groups keep sending messages to those shards meanwhile.
     */
    boolean replaceShards(SplittableRandom random) {
        List<String> shards = business.deletableShards();
        return !shards.isEmpty()
                && groups.withEverything(() -> {
                    String set = shards.get(0).replaceFirst("/.*", "");
                    declare(false);
                    waiting.pause(10 + random.nextInt(10));
                    delete(set, shards, random);
                    waiting.pause(random.nextInt(10));
                    declare(true);
                    create(set, set, shards);
                    return true;
                });
    }

    private void declare(boolean isDeclared) {
        business.setDeclared(isDeclared);
        fleet.machines().forEach(fleet::restart);
        fleet.machines().forEach(fleet::awaitReady);
    }

    private void delete(String name, List<String> parts, SplittableRandom random) {
        if (random.nextInt(5) == 0) {
            business.setOutage(parts.get(0), true);
            waiting.pause(10);
        }
        parts.forEach(part -> business.reports().beforeChange(part, new GroupLifecycleChange.Deletion()));
        DeletionReport report = waiting.call(
                "delete " + name,
                () -> random.nextBoolean()
                        ? fleet.client().deleteAndReport(name)
                        : site.within(
                                random.nextInt(site.machines()),
                                host -> host.deleteAndReport(name).join()));
        business.setOutage(parts.get(0), false);
        site.note(name + ": " + report);
        for (String part : parts) {
            if (report.existed() && report.unanswered().isEmpty()) {
                business.reports().onDeleted(part, report.dropped().get(part));
            } else {
                business.reports().onDeletedInDoubt(part);
            }
            business.reports().afterChange(part);
        }
    }

    boolean move(SplittableRandom random) {
        PlacementStatus placement = placement();
        PlacementStatus.Group group = AdminOperationLocks.any(placement.groups(), random);
        List<Long> others = placement.hosts().stream()
                .map(PlacementStatus.Host::id)
                .filter(id -> !group.hosts().contains(id))
                .toList();
        boolean began = !others.isEmpty()
                && waiting.attempt(
                        "move " + group,
                        () -> fleet.client()
                                .move(
                                        group.name(),
                                        AdminOperationLocks.any(group.hosts(), random),
                                        AdminOperationLocks.any(others, random)));
        if (began && random.nextInt(4) == 0) {
            waiting.attempt("cancel-move " + group.name(), () -> fleet.client().cancelMove(group.name()));
        }
        return began;
    }

    boolean transfer(SplittableRandom random) {
        PlacementStatus.Group group = AdminOperationLocks.any(placement().groups(), random);
        return waiting.attempt(
                "transfer " + group,
                () -> fleet.client().transferLeadership(group.name(), AdminOperationLocks.any(group.hosts(), random)));
    }

    boolean snapshot(SplittableRandom random) {
        PlacementStatus.Group group = AdminOperationLocks.any(placement().groups(), random);
        return waiting.attempt(
                "snapshot " + group,
                () -> fleet.client().snapshot(group.name(), AdminOperationLocks.any(group.hosts(), random)));
    }

    boolean balance() {
        return waiting.attempt("balance", () -> fleet.client().balanceLeaders());
    }

    private PlacementStatus placement() {
        // Retry until the replica placement report lists some groups, because a host that has just started briefly
        // reports none.
        return waiting.insist(
                "placement",
                () -> Optional.of(waiting.get(fleet.client().placement()))
                        .filter(status -> !status.groups().isEmpty())
                        .orElseThrow());
    }
}
