package dev.coracle.testkit.internal.run;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.node.RaftNode;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.world.SimProcess;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Makes the administrative API calls that concern one hosted group, and checks the result of each. */
final class GroupAdminApiChecker {
    private final MultiGroupCluster cluster;
    private final CallDeadlineChecker calls;
    private final RemoteClient<HostClient> remote;

    /** A function that returns, for a group, the highest log index of any command that was acknowledged to a client. */
    private final ToLongFunction<HostedGroupTracker<?, ?>> acknowledged;

    private final SplittableRandom random;

    GroupAdminApiChecker(
            MultiGroupCluster cluster,
            RemoteClient<HostClient> remote,
            ToLongFunction<HostedGroupTracker<?, ?>> acknowledged,
            SplittableRandom random) {
        this.cluster = cluster;
        this.calls = cluster.calls();
        this.remote = remote;
        this.acknowledged = acknowledged;
        this.random = random;
    }

    /** Makes a random administrative call for a group's replica on a running host. */
    void act(HostedGroupTracker<?, ?> group, int host) {
        HostClient client = remote.get();
        String name = group.name();
        long id = cluster.id(host);
        switch (random.nextInt(4)) {
            case 0 -> {
                RaftNode node = group.node(host);
                SimProcess process = cluster.processes().process(host);
                long applied = node == null ? 0 : node.view().applied();
                check(
                        make("snapshot/2", InspectionApiChecker.SAVE_TIMEOUT, () -> client.snapshot(name, id)),
                        Invariant.BACKUP_COMPLETE,
                        // The snapshot must cover the applied index, unless the replica has restarted. A restarted
                        // replica may have forgotten its latest commit index.
                        index -> index >= applied || process.hasEnded() || !Objects.equals(node, group.node(host)),
                        "a snapshot of " + name + " does not cover " + applied);
            }
            case 1 -> {
                Duration timeout = Duration.ofMillis(random.nextInt(100, 3_000));
                long before = acknowledged.applyAsLong(group);
                check(
                        make("verify/2", timeout, () -> client.verify(name, timeout)),
                        Invariant.EQUAL_STATES_VERIFY,
                        result -> result.differing().isEmpty()
                                && (result.digests().isEmpty()
                                        ? !result.problems().isEmpty()
                                        : result.index() > before),
                        "a verification of " + name + " after " + before + " is wrong");
            }
            case 2 -> {
                var unused = make(
                        "transferLeadership/2",
                        InspectionApiChecker.REPORT_TIMEOUT,
                        () -> client.transferLeadership(name, id));
            }
            default -> {
                // Restart only a running replica here. The simulated operator restarts the stopped ones.
                if (group.member(host) != null) {
                    var unused = make("restart/2", InspectionApiChecker.SAVE_TIMEOUT, () -> client.restart(name, id));
                }
            }
        }
    }

    /** Backs up a group, either in the single-group format or as a host backup that contains only this group. */
    void backUp(HostedGroupTracker<?, ?> group, int host) {
        HostClient client = remote.get();
        RaftHost local = Objects.requireNonNull(cluster.host(host));
        // A group that has never had an election may not exist yet. In that case use only backupGroup, because both
        // backup() methods reject an unknown group name as an invalid argument.
        int way = group.elections() == 0 ? 0 : random.nextInt(3);
        String call = List.of("HostClient.backupGroup/2", "HostClient.backup/2", "RaftHost.backup/2")
                .get(way);
        SimProcess process = way == 2 ? cluster.processes().process(host) : remote.process();
        long before = acknowledged.applyAsLong(group);
        CompletableFuture<Long> last = calls.block(process, call, InspectionApiChecker.SAVE_TIMEOUT, () -> {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            switch (way) {
                case 0 -> client.backupGroup(group.name(), out);
                case 1 -> client.backup(List.of(group.name()), out);
                default -> local.backup(List.of(group.name()), out);
            }
            return SimulatedApplication.lastIndexIn(out.toByteArray());
        });
        check(
                last,
                Invariant.BACKUP_COMPLETE,
                index -> index >= before,
                "a backup of " + group.name() + " misses the acknowledged index " + before);
    }

    private <T extends @Nullable Object> CompletableFuture<T> make(
            String call, Duration limit, Supplier<CompletableFuture<T>> request) {
        return calls.make(remote.process(), "HostClient." + call, limit, request);
    }

    private <T> void check(CompletableFuture<T> call, Invariant invariant, Predicate<T> promise, String otherwise) {
        calls.onEnd(
                call,
                result -> {
                    if (!promise.test(result)) {
                        cluster.processes().violated(invariant, otherwise + ": " + result);
                    }
                },
                failure -> {});
    }
}
