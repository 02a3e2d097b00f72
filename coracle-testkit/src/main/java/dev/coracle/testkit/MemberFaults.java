package dev.coracle.testkit;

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
import dev.coracle.transport.grpc.RaftServiceHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** What a {@link Nemesis} does to the members of a cluster and their leader, as far as its {@link Operator} can spare them. */
final class MemberFaults {
    private static final int MOST_HOSTS = 9;
    private static final int MOST_MEMBERS = 7;

    private final SimulatedCluster<?, ?> cluster;
    private final Operator operator;
    private final RemoteClient<ClusterClient> console;

    MemberFaults(SimulatedCluster<?, ?> cluster, Operator operator, RemoteClient<ClusterClient> console) {
        this.console = console;
        this.cluster = cluster;
        this.operator = operator;
    }

    /** Hands leadership to somebody. */
    boolean transfer(int host, SplittableRandom chance) {
        Raft<?, ?, ?> asked = cluster.member(host);
        List<Member> members = asked == null ? List.of() : asked.members();
        if (members.isEmpty()) {
            return false;
        }
        long id = members.get(chance.nextInt(members.size())).id();
        var unused = ask(
                host,
                chance,
                "transferLeadership/1",
                raft -> raft.transferLeadership(id),
                client -> client.transferLeadership(id));
        return true;
    }

    /** Makes a call at the member on a host, or the same call by a {@link ClusterClient}. */
    private CompletableFuture<?> ask(
            int host,
            SplittableRandom chance,
            String call,
            Function<Raft<?, ?, ?>, CompletableFuture<?>> byMember,
            Function<ClusterClient, CompletableFuture<?>> byClient) {
        Raft<?, ?, ?> raft = cluster.member(host);
        Duration timeout = SimulatedCluster.REQUEST_TIMEOUT;
        if (raft != null && chance.nextInt(3) > 0) {
            return cluster.calls().make(cluster.process(host), "Raft." + call, timeout, () -> byMember.apply(raft));
        }
        ClusterClient client = console.get();
        return console.track(cluster.calls()
                .make(console.process(), "ClusterClient." + call, timeout, () -> byClient.apply(client)));
    }

    /** Tells a member to campaign. */
    boolean campaign(int host) {
        Raft<?, ?, ?> raft = cluster.member(host);
        if (raft != null) {
            cluster.calls().run(cluster.process(host), "Raft.campaign/0", raft::campaign);
        }
        return raft != null;
    }

    /** Tells a member to forget its leader. */
    boolean forgetLeader(int host) {
        RaftNode node = cluster.node(host);
        if (node == null) {
            return false;
        }
        long deadlineNanos = cluster.host(host).clock().nanoTime() + Nemesis.TIMEOUT_NANOS;
        cluster.within(host, () -> node.forgetLeader(deadlineNanos, new Unheard<>()));
        return true;
    }

    /** Lets a member leave. */
    boolean leave(int host) {
        Raft<?, ?, ?> raft = cluster.member(host);
        if (raft == null || !operator.mayAskForFewerVoters()) {
            return false;
        }
        operator.reduces(cluster.calls()
                .make(cluster.process(host), "Raft.leave/0", SimulatedCluster.REQUEST_TIMEOUT, raft::leave));
        return true;
    }

    /** Lets somebody ask for the removal of the member on a host. */
    boolean remove(int host, SplittableRandom chance) {
        Raft<?, ?, ?> target = cluster.member(host);
        if (target == null || !operator.mayAskForFewerVoters()) {
            return false;
        }
        long id = target.id();
        operator.reduces(
                chance.nextInt(3) == 0
                        ? change(MemberChanges.none().remove(id), chance)
                        : ask(
                                chance.nextInt(cluster.hosts()),
                                chance,
                                "remove/1",
                                raft -> raft.remove(id),
                                client -> client.remove(id)));
        return true;
    }

    /** Asks for the demotion of the member on a host, whatever state the others are in. */
    boolean demote(int host, SplittableRandom chance) {
        boolean asks = cluster.id(host) != 0 && operator.mayAskForFewerVoters();
        if (asks) {
            operator.reduces(change(MemberChanges.none().demote(cluster.id(host)), chance));
        }
        return asks;
    }

    /** Asks for the promotion of the member on a host, whatever state it is in. */
    void promote(int host, SplittableRandom chance) {
        var unused = change(MemberChanges.none().promote(cluster.id(host)), chance);
    }

    private CompletableFuture<?> change(MemberChanges changes, SplittableRandom chance) {
        return ask(
                chance.nextInt(cluster.hosts()),
                chance,
                "change/1",
                raft -> raft.change(changes),
                client -> client.change(changes));
    }

    /** Asks for voters to become learners: at once, so that two make the configuration joint. */
    boolean demote(List<Integer> hosts) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        if (!operator.maySpareVoters(hosts.size()) || !change(hosts, ConfChangeType.ADD_LEARNER_NODE, done)) {
            return false;
        }
        operator.reduces(done);
        return true;
    }

    /** Makes a learner a voter. */
    boolean promote() {
        int host = learner();
        return host >= 0 && change(List.of(host), ConfChangeType.ADD_NODE, new CompletableFuture<>());
    }

    /** Adds the leader as a voter again: a change in the log that every cluster can afford. */
    void addLeaderAgain() {
        int leader = cluster.leader();
        if (leader >= 0) {
            change(List.of(leader), ConfChangeType.ADD_NODE, new CompletableFuture<>());
        }
    }

    /** The hosts of the voters, in random order. */
    List<Integer> voters(SplittableRandom chance) {
        List<Integer> hosts = new ArrayList<>();
        for (Member member : operator.members()) {
            int host = cluster.hostOf(member.id());
            if (member.role() != Member.Role.LEARNER && host >= 0) {
                hosts.add(chance.nextInt(hosts.size() + 1), host);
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

    /** Asks the leader for the same change of members on some hosts. */
    private boolean change(List<Integer> hosts, ConfChangeType type, CompletableFuture<Boolean> done) {
        List<String> addresses = new ArrayList<>();
        List<ConfChangeSingle> changes = new ArrayList<>();
        for (int host : hosts) {
            Raft<?, ?, ?> member = cluster.member(host);
            if (member == null) {
                return false;
            }
            addresses.add(cluster.address(host));
            changes.add(new ConfChangeSingle(type, member.id()));
        }
        int asked = cluster.leader();
        if (asked < 0) {
            return false;
        }
        cluster.within(asked, () -> {
            RaftServiceHandler service = cluster.network().service(cluster.address(asked));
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

    /** Lets so many new members join, as far as there is room; several ask for their ids at once. */
    boolean join(int most) {
        int joined = 0;
        int members = operator.members().size();
        while (joined < most && members > 0 && members + joined < MOST_MEMBERS && cluster.hosts() < MOST_HOSTS) {
            int host = cluster.addHost();
            operator.added();
            operator.start(host);
            joined++;
        }
        return joined > 0;
    }

    /** Who asks and does not wait for the answer. */
    private static final class Unheard<T> implements Reply<T> {
        @Override
        public void done(T result) {}

        @Override
        public void failed(Failure failure) {}
    }
}
