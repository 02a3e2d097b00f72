package dev.coracle.testkit.internal.run;

import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.cluster.HostCluster;
import dev.coracle.testkit.internal.cluster.Operator;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** The final scenarios for hosts. */
final class HostScenarios extends FinalScenarios {
    private final HostCluster cluster;

    HostScenarios(HostCluster cluster, Operator operator, SplittableRandom random) {
        super(cluster, operator, random);
        this.cluster = cluster;
    }

    @Override
    void rebuildFromBackup(int host) throws IOException, StartException, StorageException {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        Objects.requireNonNull(cluster.host(voterLike(host))).backup(backup);
        crashAll();
        rebuild(List.of(backup));
    }

    @Override
    void rebuildFromSurvivor(int host) throws IOException, StartException, StorageException {
        if (cluster.hostedGroups().stream().anyMatch(group -> !group.skips().isEmpty())) {
            // A survivor's log may hold commands that throw, and the new cluster is not configured to skip them.
            rebuildFromBackup(host);
            return;
        }
        int survivor = voterLike(host);
        crashAll();
        List<ByteArrayOutputStream> backups = List.of(new ByteArrayOutputStream(), new ByteArrayOutputStream());
        cluster.maintain(survivor, world -> {
            try (StoppedHost stopped = StoppedHost.open(MemberFiles.DIRECTORY, world)) {
                List<String> groups = stopped.groups();
                int split = random.nextInt(groups.size());
                if (split == 0) {
                    stopped.backup(backups.get(0));
                } else {
                    stopped.backup(groups.subList(0, split), backups.get(0));
                    stopped.backup(groups.subList(split, groups.size()), backups.get(1));
                }
            }
        });
        rebuild(backups.stream().filter(backup -> backup.size() > 0).toList());
    }

    /** Returns the given host if it votes and its disk is intact, and otherwise another such host. Only voters have replicas. */
    private int voterLike(int host) {
        List<Integer> voters = operator.voters();
        return withIntactDisk(voters.contains(host) ? host : voters.get(0), voters);
    }

    private void crashAll() {
        IntStream.range(0, processes.hosts()).forEach(processes::crash);
    }

    /** Restores the backups on a new host, and lets a second one join it. */
    private void rebuild(List<ByteArrayOutputStream> backups) throws IOException, StartException, StorageException {
        StoppedHost.Source[] sources = backups.stream()
                .map(backup -> StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray())))
                .toArray(StoppedHost.Source[]::new);
        int first = addHost();
        processes.note("host " + first + ": backups are restored");
        cluster.maintain(first, world -> StoppedHost.restore(MemberFiles.DIRECTORY, world, sources));
        cluster.startRestored(first);
        until(Invariant.RECOVERY, () -> runsAllGroups(List.of(first)), "the restored groups do not serve");
        int second = addHost();
        cluster.startJoining(second, List.of(first), 0);
        until(Invariant.RECOVERY, () -> runsAllGroups(List.of(first, second)), "the restored groups do not grow");
    }

    private int addHost() {
        operator.onHostAdded();
        return processes.addHost();
    }

    private boolean runsAllGroups(List<Integer> hosts) {
        return cluster.hostedGroups().stream().allMatch(group -> group.isCaughtUpOn(hosts));
    }
}
