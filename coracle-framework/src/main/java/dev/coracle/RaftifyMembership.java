package dev.coracle;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.SocketAddresses;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * raftify's: the log says who is a member, and little more. Addresses come from tickets, from the contexts of configuration
 * changes and from what other members answer, and some members are nodes of raftify itself.
 */
final class RaftifyMembership implements MembershipProtocol {
    private final Engine<?, ?, ?> engine;
    private final RaftRsRules rules;
    private final Promotion promotion;
    private final AtomicBoolean asking = new AtomicBoolean();

    /** Addresses where nodes of raftify listened when they were last called. */
    private final Set<String> raftify = ConcurrentHashMap.newKeySet();

    RaftifyMembership(Engine<?, ?, ?> engine, RaftRsRules rules) {
        this.engine = engine;
        this.rules = rules;
        // The request to join asks for the vote. This member asks again only if that request ended half-way.
        this.promotion = new Promotion(
                engine, engine.directory(), engine.settings().requestTimeout.toNanos());
    }

    @Override
    public Replica.Membership firstMembership(ClusterFile file) throws StartException {
        try {
            SocketAddresses.parse(file.address());
        } catch (IllegalArgumentException e) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    "this node's address, " + e.getMessage()
                            + ", as members of a cluster of raft-rs's dialect have it");
        }
        rules.learn(file.peers());
        rules.learn(Map.of(file.id(), file.address()));
        ConfState configuration = rules.initialConfiguration(file);
        return new Replica.Membership(0, rules.table(configuration, MemberTable.after(file.past())), configuration);
    }

    @Override
    public boolean needsConfirmation(ClusterFile file) {
        return false;
    }

    @Override
    public void configure(NodeConfig.Builder config, ClusterFile file) {
        // raftify's nodes check no quorum unless they are told to. One that has fallen behind asks for votes in ever
        // higher terms then; members that refuse it for the sake of their leader would shut it out for good.
        config.initialConfiguration(rules.initialConfiguration(file))
                .checkQuorum(false)
                .shareCommit(true);
        for (Member first : file.firstMembers()) {
            if (first.role() == Member.Role.LEADER && first.id() != file.id()) {
                config.firstLeader(first.id());
            }
        }
    }

    @Override
    public CompletableFuture<Done> join(ClusterFile file, List<String> addresses, long deadlineNanos)
            throws StorageException {
        engine.directory().setAwaitsVote(true);
        return RaftifyRounds.add(
                        engine.network(),
                        engine.worker(),
                        engine.clock(),
                        addresses,
                        file.id(),
                        file.address(),
                        deadlineNanos)
                .thenApply(added -> Done.DONE);
    }

    @Override
    public CompletableFuture<Done> promoted() {
        return promotion.promoted();
    }

    @Override
    public List<String> warnings() {
        return promotion.warnings();
    }

    @Override
    public void start() {
        new UntoldRemoval(engine, engine.network(), engine.electionNanos()).watch();
    }

    @Override
    public void leaderChanged() {
        // Another program may have taken an address over meanwhile.
        raftify.clear();
    }

    @Override
    public void membershipChanged() {
        promotion.membershipChanged(engine.replica().membership().configuration());
        if (lacksAddresses()) {
            engine.worker().execute(this::askForAddresses);
        }
    }

    /** Asks the others where members listen of whom only the id is known: they were added while this node was down. */
    private void askForAddresses() {
        List<String> others = engine.contacts().others();
        if (engine.hasStopped() || others.isEmpty() || !lacksAddresses() || !asking.compareAndSet(false, true)) {
            return;
        }
        var unused = RaftifyRounds.requestId(
                        engine.network(),
                        engine.worker(),
                        engine.clock(),
                        others,
                        engine.file().address(),
                        engine.requestDeadlineNanos())
                .whenComplete((answer, trouble) -> {
                    asking.set(false);
                    try {
                        if (answer != null) {
                            learn(RaftifyLeader.addresses(answer.peers()));
                        }
                    } catch (CodecException e) {
                        Engine.LOG.debug("an answer of raftify's cannot be read", e);
                    }
                    if (lacksAddresses()) {
                        engine.schedule(this::askForAddresses, TimeUnit.SECONDS.toNanos(1));
                    }
                });
    }

    private boolean lacksAddresses() {
        return engine.replica().membership().table().members().keySet().stream()
                .anyMatch(other -> engine.contacts().addressOf(other) == null);
    }

    /**
     * The log says that this node is no member any more. raftify gives the ids of removed nodes away again, so that may be
     * what once happened to another node: it counts when no leader writes to this one any more.
     */
    @Override
    public void removalApplied() {
        if (engine.leader() == RawNode.NONE || engine.hasStopped()) {
            engine.removed("the cluster removed it");
            return;
        }
        engine.schedule(
                () -> {
                    if (engine.replica().membership().table().removed().contains(engine.id())) {
                        removalApplied();
                    }
                },
                engine.tickNanos());
    }

    @Override
    public ClusterFile remember(ClusterFile file, MemberTable table) {
        return file.withPast(table.past());
    }

    @Override
    public @Nullable String addressOf(long id) {
        return rules.addressOf(id);
    }

    @Override
    public boolean learn(Map<Long, String> addresses) {
        rules.learn(addresses);
        addresses.forEach((other, address) -> {
            if (other != engine.id() && engine.replica().membership().table().member(other) != null) {
                engine.setPeer(other, address);
            }
        });
        engine.persistSoon();
        return true;
    }

    @Override
    public @Nullable RaftifyLeader raftifyLeader(long leader, String address) {
        return raftify.contains(address)
                ? new RaftifyLeader(engine, rules, leader, engine.network().raftService(address))
                : null;
    }

    @Override
    public boolean isRaftify(Throwable trouble, String address) {
        Throwable cause = trouble instanceof CompletionException ? trouble.getCause() : trouble;
        return cause instanceof CallException call
                && call.kind() == CallException.Kind.UNKNOWN_METHOD
                && raftify.add(address);
    }
}
