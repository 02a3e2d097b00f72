package dev.coracle.testkit.internal.nemesis;

import dev.coracle.ClusterClient;
import dev.coracle.Member;
import dev.coracle.MemberChanges;
import dev.coracle.Raft;
import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Injects faults that change a cluster's membership or leadership. A fault method that returns true has requested its
 * change. The request may still fail.
 */
public final class MembershipFaults {
    private static final int MAX_HOSTS = 9;
    private static final int MAX_MEMBERS = 7;

    private final SimulatedDeployment<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final RemoteClient<ClusterClient> console;

    public MembershipFaults(
            SimulatedDeployment<?, ?> cluster, SimulatedOperator operator, RemoteClient<ClusterClient> console) {
        this.console = console;
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
    }

    /** Requests a transfer of leadership to a random member. */
    boolean transfer(RaftGroupTracker<?, ?> group, int host, SplittableRandom random) {
        List<Member> members = group.members(host);
        if (members.isEmpty()) {
            return false;
        }
        long id = members.get(random.nextInt(members.size())).id();
        if (!group.equals(cluster)) {
            return group.onMember(host, "Raft.transferLeadership/1", raft -> raft.transferLeadership(id));
        }
        var unused = ask(
                host,
                random,
                "transferLeadership/1",
                raft -> raft.transferLeadership(id),
                client -> client.transferLeadership(id));
        return true;
    }

    /**
     * Makes an administrative API call in one of two ways, chosen at random: {@code byMember} on the member that runs
     * on {@code host}, or {@code byClient} on a {@link ClusterClient}.
     */
    private CompletableFuture<?> ask(
            int host,
            SplittableRandom random,
            String call,
            Function<Raft<?, ?, ?>, CompletableFuture<?>> byMember,
            Function<ClusterClient, CompletableFuture<?>> byClient) {
        Raft<?, ?, ?> raft = cluster.member(host);

        if (raft != null && random.nextInt(3) > 0) {
            return cluster.calls()
                    .make(
                            processes.process(host),
                            "Raft." + call,
                            SimulationTimeouts.REQUEST_TIMEOUT,
                            () -> byMember.apply(raft));
        }
        return askConsole(call, byClient);
    }

    private CompletableFuture<?> askConsole(String call, Function<ClusterClient, CompletableFuture<?>> byClient) {
        ClusterClient client = console.get();
        return console.track(cluster.calls()
                .make(
                        console.process(),
                        "ClusterClient." + call,
                        SimulationTimeouts.REQUEST_TIMEOUT,
                        () -> byClient.apply(client)));
    }

    /** Tells the member on a host to start an election. */
    boolean campaign(RaftGroupTracker<?, ?> group, int host) {
        Raft<?, ?, ?> raft = group.member(host);
        if (raft != null) {
            cluster.calls().run(processes.process(host), "Raft.campaign/0", raft::campaign);
        }
        return raft != null;
    }

    /** Tells a member to forget its leader. */
    boolean forgetLeader(RaftGroupTracker<?, ?> group, int host) {
        RaftNode node = group.node(host);
        if (node == null) {
            return false;
        }
        long deadlineNanos = processes.host(host).clock().nanoTime() + SimulationTimeouts.ELECTION_NANOS;
        processes.within(host, () -> node.forgetLeader(deadlineNanos, new IgnoredReply<>()));
        return true;
    }

    /** Asks the member on a host to leave the cluster. */
    boolean leave(int host) {
        if (cluster.runningId(host) == 0 || !operator.mayAskForFewerVoters()) {
            return false;
        }
        operator.onVoterReduction(cluster.leave(host));
        return true;
    }

    /**
     * Requests the removal of the member on a host. The request goes through a random member or through an admin
     * client.
     */
    boolean remove(int host, SplittableRandom random) {
        long id = cluster.runningId(host);
        if (id == 0 || !operator.mayAskForFewerVoters()) {
            return false;
        }

        operator.onVoterReduction(
                random.nextInt(3) == 0 ? change(MemberChanges.none().remove(id), random) : askToRemove(id, random));
        return true;
    }

    private CompletableFuture<?> askToRemove(long id, SplittableRandom random) {
        int asked = random.nextInt(processes.hosts());
        return cluster.runningId(asked) != 0 && random.nextInt(3) > 0
                ? Objects.requireNonNull(cluster.remove(asked, id))
                : askConsole("remove/1", client -> client.remove(id));
    }

    /** Requests the demotion of the member on a host, even if other members are down or unreachable. */
    boolean demote(int host, SplittableRandom random) {
        boolean asks = cluster.id(host) != 0 && operator.mayAskForFewerVoters();
        if (asks) {
            operator.onVoterReduction(change(MemberChanges.none().demote(cluster.id(host)), random));
        }
        return asks;
    }

    /** Requests the promotion of the member on a host, even if that member is down or lags behind. */
    void promote(int host, SplittableRandom random) {
        var unused = change(MemberChanges.none().promote(cluster.id(host)), random);
    }

    private CompletableFuture<?> change(MemberChanges changes, SplittableRandom random) {
        return ask(
                random.nextInt(processes.hosts()),
                random,
                "change/1",
                raft -> raft.change(changes),
                client -> client.change(changes));
    }

    /**
     * Demotes the members on the given hosts in one configuration change. Demoting two members at once puts the cluster
     * into joint consensus.
     */
    boolean demote(List<Integer> hosts) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        if (!operator.canLoseVoters(hosts.size()) || !change(hosts, ConfChangeType.ADD_LEARNER_NODE, done)) {
            return false;
        }
        operator.onVoterReduction(done);
        return true;
    }

    /** Promotes a learner to a voter, if there is a learner. */
    boolean promote() {
        int host = learner();
        return host >= 0 && change(List.of(host), ConfChangeType.ADD_NODE, new CompletableFuture<>());
    }

    /**
     * Puts a configuration change into the log without changing the membership. The change adds the leader as a voter,
     * which the leader already is.
     */
    void addLeaderAgain() {
        int leader = cluster.leader();
        if (leader >= 0) {
            change(List.of(leader), ConfChangeType.ADD_NODE, new CompletableFuture<>());
        }
    }

    /** The hosts of the voters, in random order. */
    List<Integer> voters(SplittableRandom random) {
        List<Integer> hosts = new ArrayList<>();
        for (Member member : operator.members()) {
            int host = cluster.hostOf(member.id());
            if (member.role() != Member.Role.LEARNER && host >= 0) {
                hosts.add(random.nextInt(hosts.size() + 1), host);
            }
        }
        return hosts;
    }

    /** The host of a learner; -1 if there is none. */
    int learner() {
        return operator.members().stream()
                .filter(member -> member.role() == Member.Role.LEARNER)
                .mapToInt(member -> cluster.hostOf(member.id()))
                .max()
                .orElse(-1);
    }

    /**
     * Asks the leader to promote or demote the members on {@code hosts}, all in one configuration change. For
     * standalone members, the request uses the RPC that Coracle offers for compatibility with the Raft library raftify.
     * A {@code RaftHost} does not serve that RPC, so it gets the request through an admin client instead.
     */
    private boolean change(List<Integer> hosts, ConfChangeType type, CompletableFuture<Boolean> done) {
        List<String> addresses = new ArrayList<>();
        List<ConfChangeSingle> changes = new ArrayList<>();
        for (int host : hosts) {
            long id = cluster.runningId(host);
            if (id == 0) {
                return false;
            }
            addresses.add(processes.address(host));
            changes.add(new ConfChangeSingle(type, id));
        }
        int asked = cluster.leader();
        if (asked < 0) {
            return false;
        }
        if (!cluster.hostedGroups().isEmpty()) {
            MemberChanges all = MemberChanges.none();
            for (int host : hosts.stream().distinct().toList()) {
                all = type == ConfChangeType.ADD_NODE ? all.promote(cluster.id(host)) : all.demote(cluster.id(host));
            }
            MemberChanges asking = all;
            var unused = askConsole("change/1", client -> client.change(asking)).thenRun(() -> done.complete(true));
            return true;
        }
        processes.within(asked, () -> {
            RaftServiceHandler service = processes.network().service(processes.address(asked));
            if (service != null) {
                service.changeConfig(new ChangeConfigArgs(addresses, changes), new RaftServiceHandler.Reply<>() {
                    @Override
                    public void done(ChangeConfigResponse response) {
                        done.complete(true);
                    }

                    @Override
                    public void failed(String text) {}
                });
            }
        });
        return true;
    }

    /**
     * Adds up to {@code most} hosts, and starts a joining member on each. Adds fewer hosts if {@code MAX_HOSTS} or
     * {@code MAX_MEMBERS} would be exceeded.
     */
    boolean join(int most) {
        int joined = 0;
        int members = operator.members().size();
        while (joined < most && members > 0 && members + joined < MAX_MEMBERS && processes.hosts() < MAX_HOSTS) {
            int host = processes.addHost();
            operator.onHostAdded();
            operator.start(host);
            joined++;
        }
        return joined > 0;
    }

    /** A callback for a request whose answer does not matter. */
    private static final class IgnoredReply<T> implements Reply<T> {
        @Override
        public void done(T result) {}

        @Override
        public void failed(Failure failure) {}
    }
}
