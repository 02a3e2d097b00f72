package dev.coracle.testkit.internal.run;

import dev.coracle.StateMachine;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.Workload;
import dev.coracle.testkit.history.Model;
import dev.coracle.testkit.internal.application.Application;
import dev.coracle.testkit.internal.application.DiskMachines;
import dev.coracle.testkit.internal.application.Releases;
import dev.coracle.testkit.internal.base.Numbered;
import dev.coracle.testkit.internal.base.Plan;
import dev.coracle.testkit.internal.check.CommandLedger;
import dev.coracle.testkit.internal.cluster.HostCluster;
import dev.coracle.testkit.internal.cluster.HostedGroup;
import dev.coracle.testkit.internal.cluster.Operator;
import dev.coracle.testkit.internal.nemesis.AvailabilityCheck;
import dev.coracle.testkit.internal.nemesis.Target;
import dev.coracle.testkit.internal.world.Host;
import dev.coracle.testkit.internal.world.Processes;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Bundles one hosted group's simulated application, its clients, and the checks of its status and backups. */
final class GroupLoad<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final HostedGroup<Numbered<C>, Numbered<R>> group;
    private final Workload<C, R, S> workload;
    private final CommandLedger ledger;

    private final Application<C, R, S> application;
    private final Clients<C, R, S> clients;
    private final Inspections<C, R> inspections;
    private final int groups;

    /** The objects and settings that all groups of a run share. */
    record Shared(
            HostCluster cluster, Releases releases, HostGateways gateways, Clients.Settings settings, int actions) {}

    GroupLoad(
            Shared shared,
            String name,
            boolean onDisk,
            Workload<C, R, S> workload,
            Plan plan,
            SplittableRandom random) {
        Processes processes = shared.cluster.processes();
        this.workload = workload;
        this.groups = shared.settings.groups();
        ledger = new CommandLedger((invariant, text) -> processes.violated(invariant, name + ": " + text));
        application = new Application<>(workload, ledger, shared.releases, random.split());
        group = shared.cluster.newGroup(name, application.commands(), application.results());
        group.machineChecker().diagnoseSnapshots();
        if (onDisk) {
            DiskMachines machines = new DiskMachines(processes, random.split(), group::directory);
            group.setDiskMachines(machines);
            application.setAtQuery(machines::onQuery);
        }
        clients = new Clients<>(
                group,
                application,
                ledger,
                shared.gateways.of(name),
                workload,
                random.split(),
                shared.actions,
                plan,
                shared.settings);
        inspections = new Inspections<>(group, application, ledger, null, random.split());
    }

    HostedGroup<?, ?> group() {
        return group;
    }

    Application<C, R, S> application() {
        return application;
    }

    Clients<C, R, S> clients() {
        return clients;
    }

    long acknowledgedIndex() {
        return ledger.acknowledgedIndex();
    }

    Target target() {
        return new Target(group, clients, inspections::write);
    }

    /**
     * Sends this group a request that makes the application hang, throw or crash. Then checks that each group in
     * {@code all} still accepts writes.
     */
    void harm(HostGateways gateways, Operator operator, List<GroupLoad<C, R, S>> all, SplittableRandom random) {
        List<AvailabilityCheck.Writer> writers =
                all.stream().map(load -> load.target().writer()).toList();
        new HarmfulRequest<>(group, gateways.harmfulSenders(group, random), operator, application, writers, random)
                .run();
    }

    StateMachine<Numbered<C>, Numbered<R>> newMachine(Host host) {
        return group.diskMachines().isPresent()
                ? application.newMachineOnDisk(host)
                : application.newMachine(host, machine -> group.adapt(host, machine));
    }

    void begin() {
        clients.begin();
        inspections.begin(groups);
    }

    void end() {
        clients.end();
        inspections.end();
    }

    void requireLinearizable() {
        Model<?, Object, R> model = workload.model();
        if (model == null) {
            return;
        }
        try {
            RunSteps.requireLinearizable(model, clients.history());
        } catch (Violation e) {
            throw new Violation(
                    e.invariant(),
                    group.name() + ": " + e.getMessage(),
                    e,
                    e.picture().orElse(null));
        }
    }
}
