package dev.coracle.testkit.internal.operations;

import dev.coracle.DeletionReport;
import dev.coracle.PlacementStatus;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Creates, deletes and moves groups. Each operation tells whether it has taken place. */
record GroupOperations(Site site, Fleet fleet, Groups groups, Waiting waiting, Business business) {
    /** Deletes a tenant first if all names are taken. */
    boolean create(SplittableRandom random) {
        if (business.tenants().isEmpty()) {
            return false;
        }
        List<String> free = business.tenants().stream()
                .filter(name -> !groups.existing().contains(name))
                .toList();
        String name = Groups.any(free.isEmpty() ? business.tenants() : free, random);
        return groups.with(List.of(name), () -> {
            delete(name, random);
            business.reports().beforeChange(name, new Change.Creation());
            waiting.call("create " + name, () -> fleet.client().create(name, business.type()));
            business.reports().afterChange(name);
            groups.add(name);
            return true;
        });
    }

    boolean delete(SplittableRandom random) {
        List<String> created = groups.existing().stream()
                .filter(name -> !business.declaredGroups().contains(name))
                .toList();
        if (created.isEmpty() && business.tenants().isEmpty()) {
            return false;
        }
        String name = Groups.any(created.isEmpty() ? business.tenants() : created, random);
        return groups.with(List.of(name), () -> delete(name, random));
    }

    private boolean delete(String name, SplittableRandom random) {
        if (!groups.existing().contains(name)) {
            return false;
        }
        if (random.nextInt(5) == 0) {
            business.setOutage(name, true);
            waiting.pause(10);
        }
        business.reports().beforeChange(name, new Change.Deletion());
        DeletionReport report = waiting.call(
                "delete " + name,
                () -> random.nextBoolean()
                        ? fleet.client().deleteAndReport(name)
                        : site.within(
                                random.nextInt(site.machines()),
                                host -> host.deleteAndReport(name).join()));
        business.setOutage(name, false);
        site.note(name + ": " + report);
        if (report.existed() && report.unanswered().isEmpty()) {
            business.reports().onDeleted(name, report.dropped().get(name));
        } else {
            business.reports().onDeletedInDoubt(name);
        }
        business.reports().afterChange(name);
        groups.remove(name);
        return true;
    }

    boolean move(SplittableRandom random) {
        PlacementStatus placement = placement();
        PlacementStatus.Group group = Groups.any(placement.groups(), random);
        List<Long> others = placement.hosts().stream()
                .map(PlacementStatus.Host::id)
                .filter(id -> !group.hosts().contains(id))
                .toList();
        boolean began = !others.isEmpty()
                && waiting.attempt(
                        "move " + group,
                        () -> fleet.client()
                                .move(group.name(), Groups.any(group.hosts(), random), Groups.any(others, random)));
        if (began && random.nextInt(4) == 0) {
            waiting.attempt("cancel-move " + group.name(), () -> fleet.client().cancelMove(group.name()));
        }
        return began;
    }

    boolean transfer(SplittableRandom random) {
        PlacementStatus.Group group = Groups.any(placement().groups(), random);
        return waiting.attempt(
                "transfer " + group,
                () -> fleet.client().transferLeadership(group.name(), Groups.any(group.hosts(), random)));
    }

    boolean snapshot(SplittableRandom random) {
        PlacementStatus.Group group = Groups.any(placement().groups(), random);
        return waiting.attempt(
                "snapshot " + group, () -> fleet.client().snapshot(group.name(), Groups.any(group.hosts(), random)));
    }

    boolean balance() {
        return waiting.attempt("balance", () -> fleet.client().balanceLeaders());
    }

    private PlacementStatus placement() {
        // New hosts have no groups for a moment.
        return waiting.insist(
                "placement",
                () -> Optional.of(waiting.get(fleet.client().placement()))
                        .filter(status -> !status.groups().isEmpty())
                        .orElseThrow());
    }
}
