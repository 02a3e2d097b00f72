package dev.coracle.testkit.internal.run;

import dev.coracle.StateMachine;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.Workload;
import dev.coracle.testkit.history.Model;
import dev.coracle.testkit.internal.application.ApplicationVersionTracker;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import dev.coracle.testkit.internal.check.CommandOutcomeChecker;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.nemesis.AvailabilityCheck;
import dev.coracle.testkit.internal.nemesis.FaultInjectionTarget;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Bundles one hosted group's simulated application, its clients, and the checks of its status and backups. */
final class GroupWorkload<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final HostedGroupTracker<RequestIdEnvelope<C>, RequestIdEnvelope<R>> group;
    private final Workload<C, R, S> workload;
    private final CommandOutcomeChecker ledger;

    private final SimulatedApplication<C, R, S> application;
    private final SimulatedClients<C, R, S> clients;
    private final InspectionApiChecker<C, R> inspections;
    private final int groups;

    /** The objects and settings that all groups of a run share. */
    record Shared(
            MultiGroupCluster cluster,
            ApplicationVersionTracker releases,
            RequestSenderFactory gateways,
            SimulatedClients.Settings settings,
            int actions) {}

    GroupWorkload(
            Shared shared,
            String name,
            boolean onDisk,
            Workload<C, R, S> workload,
            FaultAndOperationFilter plan,
            SplittableRandom random) {
        SimulationEnvironment processes = shared.cluster.processes();
        this.workload = workload;
        this.groups = shared.settings.groups();
        ledger = new CommandOutcomeChecker((invariant, text) -> processes.violated(invariant, name + ": " + text));
        application = new SimulatedApplication<>(workload, ledger, shared.releases, random.split());
        group = shared.cluster.newGroup(name, application.commands(), application.results());
        group.machineChecker().diagnoseSnapshots();
        if (onDisk) {
            DiskStateMachineFactory machines = new DiskStateMachineFactory(processes, random.split(), group::directory);
            group.setDiskMachines(machines);
            application.setAtQuery(machines::onQuery);
        }
        clients = new SimulatedClients<>(
                group,
                application,
                ledger,
                shared.gateways.of(name),
                workload,
                random.split(),
                shared.actions,
                plan,
                shared.settings);
        inspections = new InspectionApiChecker<>(group, application, ledger, null, random.split());
    }

    HostedGroupTracker<?, ?> group() {
        return group;
    }

    SimulatedApplication<C, R, S> application() {
        return application;
    }

    SimulatedClients<C, R, S> clients() {
        return clients;
    }

    long acknowledgedIndex() {
        return ledger.acknowledgedIndex();
    }

    FaultInjectionTarget target() {
        return new FaultInjectionTarget(group, clients, inspections::write);
    }

    /**
     * Sends this group a request that makes the application hang, throw or crash. Then checks that each group in
     * {@code all} still accepts writes.
     */
    void harm(
            RequestSenderFactory gateways,
            SimulatedOperator operator,
            List<GroupWorkload<C, R, S>> all,
            SplittableRandom random) {
        List<AvailabilityCheck.Writer> writers =
                all.stream().map(load -> load.target().writer()).toList();
        new PoisonRequestScenario<>(
                        group, gateways.harmfulSenders(group, random), operator, application, writers, random)
                .run();
    }

    StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>> newMachine(SimulatedMachine host) {
        return group.diskMachines().isPresent()
                ? application.newMachineOnDisk(host)
                : application.newMachine(host, group.realFiles(), machine -> group.adapt(host, machine));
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
            CommonSimulationSteps.requireLinearizable(model, clients.history());
        } catch (Violation e) {
            throw new Violation(
                    e.invariant(),
                    group.name() + ": " + e.getMessage(),
                    e,
                    e.picture().orElse(null));
        }
    }
}
