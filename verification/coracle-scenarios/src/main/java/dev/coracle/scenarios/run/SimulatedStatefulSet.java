package dev.coracle.scenarios.run;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.node.RaftNode;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Simulates a Kubernetes StatefulSet with one pod on each host. All pods have the same settings and are restarted
 * whenever they exit, and no operator repairs anything. This class also checks that the volumes never belong to two
 * different clusters at the same time.
 */
public final class SimulatedStatefulSet {
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);
    private static final Pattern CLUSTER_ID = Pattern.compile("cluster-id=(\\w+)");
    private static final int NOBODY = -1;

    private final SingleGroupCluster<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final SplittableRandom random;
    private final int founders;

    /**
     * Maps each host to the cluster ID that the latest check found on its volume. Hosts whose volumes hold no member
     * are absent.
     */
    private final Map<Integer, String> clusters = new HashMap<>();

    /**
     * The pod that has lost its volume since the cluster was last fully healthy, or {@code NOBODY}. There is at most
     * one such pod.
     */
    private int victim = NOBODY;

    /** Whether the removal of the member on pod {@code victim} has been requested, and may still take effect. */
    private boolean removing;

    /** The pods that are not restarted, because their machines are down. */
    private final BitSet down = new BitSet();

    private Runnable atNewMember = () -> {};

    /** Creates the StatefulSet with one pod for each founder (initial member). */
    public SimulatedStatefulSet(SingleGroupCluster<?, ?> cluster, int founders, SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.random = random;
        this.founders = founders;
        scaleTo(founders);
        checkForEver();
    }

    /** Sets an action that runs soon after a pod with an empty volume has become a member. */
    public void setAtNewMember(Runnable action) {
        atNewMember = action;
    }

    /** Adds pods, each of which starts after a random time. */
    public void scaleTo(int replicas) {
        while (processes.hosts() < replicas) {
            supervise(processes.addHost());
        }
    }

    private void supervise(int host) {
        processes.after(Duration.ofNanos(random.nextLong(8 * SimulationTimeouts.ELECTION_NANOS)), () -> {
            if (!processes.isUp(host) && !down.get(host)) {
                processes.host(host).disk().clearFault();
                cluster.startPod(host, founders);
            }
            supervise(host);
        });
    }

    /** Crashes a pod and keeps it down, or lets it start again. */
    public void setDown(int host, boolean value) {
        down.set(host, value);
        if (value) {
            processes.ifUp(host, () -> processes.crash(host));
        }
    }

    /**
     * Checks whether every pod is a voter that has applied all committed entries, and the cluster has no other members.
     */
    public boolean isWhole() {
        int leader = cluster.leader();
        Raft<?, ?, ?> raft = leader < 0 ? null : cluster.member(leader);
        RaftNode leading = leader < 0 ? null : cluster.node(leader);
        if (raft == null || leading == null || leading.view().configuration().isJoint()) {
            return false;
        }
        List<Long> voters = leading.view().configuration().voters();
        return voters.size() == processes.hosts()
                && raft.members().stream().map(Member::id).toList().equals(voters)
                && IntStream.range(0, processes.hosts()).allMatch(host -> {
                    RaftNode node = cluster.member(host) == null ? null : cluster.node(host);
                    return node != null
                            && !node.hasStopped()
                            && voters.contains(node.id())
                            && node.view().configuration().equals(leading.view().configuration())
                            && node.view().applied() >= leading.view().commit();
                });
    }

    /**
     * Checks whether the cluster should still recover without an operator if the pod on this host loses its volume now.
     * The same pod may lose its volume repeatedly. A different pod may lose its volume only after the cluster is fully
     * healthy again.
     */
    public boolean canAffordToLose(int host) {
        return victim == NOBODY || victim == host || (!removing && isWhole());
    }

    /**
     * Checks whether another initial member would still have the cluster's data if this pod lost its volume. Also
     * returns true if no leader was ever elected.
     */
    public boolean leavesATrace(int host) {
        check();
        return cluster.elections() == 0
                || clusters.keySet().stream().anyMatch(other -> other != host && other < founders);
    }

    /** Crashes a pod, and gives it an empty volume. */
    public void loseVolume(int host) {
        check();
        victim = host;
        processes.ifUp(host, () -> processes.crash(host));
        processes.host(host).replaceDisk();
        if (clusters.remove(host) != null && clusters.isEmpty()) {
            cluster.forgetMembers();
        }
    }

    /**
     * Requests the removal of a pod's member, if the cluster is fully healthy. The pod keeps its old volume. Returns
     * whether the request was sent.
     */
    public boolean remove(int host) {
        if (removing || !isWhole()) {
            return false;
        }
        victim = host;
        removing = true;
        long id = cluster.id(host);
        processes.after(SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(5), () -> removing = false);
        return cluster.onMember(cluster.leader(), "Raft.remove/1", raft -> raft.remove(id));
    }

    private void checkForEver() {
        check();
        processes.after(CHECK_INTERVAL, this::checkForEver);
    }

    private void check() {
        for (int host = 0; host < processes.hosts(); host++) {
            byte[] file = processes
                    .host(host)
                    .disk()
                    .durableBytes(MemberFilePaths.DIRECTORY.resolve("cluster"), 0, Integer.MAX_VALUE);
            Matcher id = CLUSTER_ID.matcher(file == null ? "" : new String(file, StandardCharsets.UTF_8));
            if (!id.find()) {
                clusters.remove(host);
            } else if (clusters.put(host, id.group(1)) == null) {
                atNewMember.run();
            }
        }
        if (Set.copyOf(clusters.values()).size() > 1) {
            processes.violated(Invariant.CLUSTERS_APART, "the pods' volumes hold several clusters: " + clusters);
        }
    }
}
