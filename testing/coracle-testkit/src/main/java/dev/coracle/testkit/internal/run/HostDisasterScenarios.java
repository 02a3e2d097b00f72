package dev.coracle.testkit.internal.run;

import dev.coracle.GroupType;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The disaster scenarios that end a run on a cluster of multi-group hosts. */
public final class HostDisasterScenarios extends DisasterScenarioRunner {
    private final MultiGroupCluster cluster;
    private final Function<String, GroupType<?, ?, ?>> types;

    public HostDisasterScenarios(
            MultiGroupCluster cluster,
            SimulatedOperator operator,
            Function<String, GroupType<?, ?, ?>> types,
            SplittableRandom random) {
        super(cluster, operator, random);
        this.cluster = cluster;
        this.types = types;
    }

    /**
     * Gives a host its original disk back after it has been started on a copy. That start often fails, because the copy
     * is detected. This method clears the recorded failure, which would make the simulated operator discard the
     * original disk.
     */
    @Override
    void putBack(int host, SimDisk original) {
        super.putBack(host, original);
        cluster.forgetStartFailure(host);
    }

    @Override
    void rebuildFromBackup(int host) throws IOException, StartException, StorageException {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        Objects.requireNonNull(cluster.host(voterLike(host))).backup(backup);
        crashAll();
        rebuild(List.of(StoppedHost.Source.host(reading(backup))));
    }

    @Override
    void rebuildFromSurvivor(int host) throws IOException, StartException, StorageException {
        if (cluster.hostedGroups().stream().anyMatch(group -> !group.skips().isEmpty())) {
            // Use a backup instead of a surviving host, because the cluster is configured to skip some commands that
            // throw. The survivor's log may still contain those commands, and the new cluster would not skip them.
            rebuildFromBackup(host);
            return;
        }
        int survivor = voterLike(host);
        crashAll();
        List<StoppedHost.Source> sources = new ArrayList<>();
        cluster.maintain(survivor, world -> {
            try (StoppedHost stopped = FrameworkAccess.get().openHost(MemberFilePaths.DIRECTORY, world)) {
                checkContents(stopped, survivor);
                sources.addAll(backUp(stopped));
            }
        });
        rebuild(sources);
    }

    /**
     * Checks the data directory of a host after a power cut. For every group, the last log entry that
     * {@code StoppedHost} reports must be the last entry that the simulation knows to be durable on that host.
     */
    private void checkContents(StoppedHost stopped, int host) throws StorageException {
        CommonSimulationSteps.require(
                Invariant.NOTHING_FORGOTTEN,
                stopped.id() == cluster.id(host),
                "a stopped host has the id " + stopped.id());
        for (HostedGroupTracker<?, ?> group : cluster.hostedGroups()) {
            EntryId last = stopped.last(group.name());
            EntryId durable = group.lastDurable(host);
            CommonSimulationSteps.require(
                    Invariant.NOTHING_FORGOTTEN,
                    last.equals(durable),
                    group.name() + " on a stopped host ends at " + last + ", and on its disk at " + durable);
        }
    }

    /**
     * Backs up all groups of a stopped host, and returns the backups. At random, the groups go into a single backup, or
     * are split over two. If they are split, the first backup sometimes has just one group, in the backup format of a
     * standalone member.
     */
    private List<StoppedHost.Source> backUp(StoppedHost stopped) throws IOException, StorageException {
        ByteArrayOutputStream first = new ByteArrayOutputStream();
        List<String> rest = new ArrayList<>(stopped.groups());
        StoppedHost.Source source;
        switch (random.nextInt(3)) {
            case 0 -> {
                stopped.backup(first);
                return List.of(StoppedHost.Source.host(reading(first)));
            }
            case 1 -> {
                String group = cluster.hostedGroups().get(0).name();
                stopped.backupGroup(group, first);
                rest.remove(group);
                source = StoppedHost.Source.group(group, types.apply(group), reading(first));
            }
            default -> {
                List<String> part = rest.subList(0, random.nextInt(1, rest.size()));
                stopped.backup(part, first);
                part.clear();
                source = StoppedHost.Source.host(reading(first));
            }
        }
        ByteArrayOutputStream second = new ByteArrayOutputStream();
        stopped.backup(rest, second);
        return List.of(source, StoppedHost.Source.host(reading(second)));
    }

    private static InputStream reading(ByteArrayOutputStream backup) {
        return new ByteArrayInputStream(backup.toByteArray());
    }

    /**
     * Returns a host that is a voter and has an intact disk, preferring the given host. The host must be a voter
     * because only voters have replicas of the groups.
     */
    private int voterLike(int host) {
        List<Integer> voters = operator.voters();
        return withIntactDisk(voters.contains(host) ? host : voters.get(0), voters);
    }

    private void crashAll() {
        IntStream.range(0, processes.hosts()).forEach(processes::crash);
    }

    /** Restores the backups on a new host, and lets a second one join it. */
    private void rebuild(List<StoppedHost.Source> backups) throws IOException, StartException, StorageException {
        StoppedHost.Source[] sources = backups.toArray(StoppedHost.Source[]::new);
        int first = addHost();
        processes.note("host " + first + ": backups are restored");
        cluster.maintain(
                first,
                world -> FrameworkAccess.get()
                        .restoreHost(MemberFilePaths.DIRECTORY, StoreRevisions.LARGE, world, sources));
        cluster.startRestored(first);
        until(Invariant.RECOVERY, () -> runsAllGroups(List.of(first)), "the restored groups do not serve");
        int second = addHost();
        cluster.startJoining(second, List.of(first), 0);
        until(Invariant.RECOVERY, () -> runsAllGroups(List.of(first, second)), "the restored groups do not grow");
    }

    /** Crashes all hosts, and starts a new host from a backup that lacks their most recent commands. */
    public void replaceByOlderState(StoppedHost.Source backup) {
        crashAll();
        int first = addHost();
        processes.note("host " + first + ": an older backup is restored");
        try {
            cluster.maintain(
                    first,
                    world -> FrameworkAccess.get()
                            .restoreHost(MemberFilePaths.DIRECTORY, StoreRevisions.LARGE, world, backup));
        } catch (IOException | StartException | StorageException e) {
            throw unusable(e);
        }
        cluster.hostedGroups().forEach(group -> group.machineChecker().forget());
        cluster.machineChecker().forget();
        operator.retireAllBut(first);
        cluster.startRestored(first);
    }

    private int addHost() {
        operator.onHostAdded();
        return processes.addHost();
    }

    private boolean runsAllGroups(List<Integer> hosts) {
        return cluster.hostedGroups().stream().allMatch(group -> group.isCaughtUpOn(hosts));
    }
}
