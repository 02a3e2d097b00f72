package dev.coracle.internal.management.client;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.rpc.ClusterIdentity;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.StaggeredFailoverCaller;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.node.Clock;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Binds a client to one cluster, and tracks that cluster's members. The client is bound to the cluster ID in the first
 * acceptable response that names a leader. Responses without a leader do not bind the client, because they may come
 * from a leftover member of a lost cluster. In a cluster of hosts, a leader of any group is sufficient. Afterwards, the
 * ID changes only if {@link #followRestored} switches to a restored cluster.
 *
 * <p>Any thread may call {@link #id} and {@link #members}. Everything else is accessed only by the worker thread, on
 * which futures also complete.
 */
public final class ClientClusterMembershipTracker {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** The timeout of this client's first call, which must also allow time to start the transport. */
    static final Duration FIRST_CALL_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
    private static final MemberList NO_MEMBERS = new MemberList(
            RawNode.NONE, List.of(), ClusterIdentity.UNKNOWN, false, ApplicationKindCompatibility.NONE, 0, 0, false);

    /**
     * A response to a request for the member list, with the cluster ID and the address to which the request was sent.
     */
    public record MembersReply(long clusterId, String address, MemberList list) {
        public boolean knowsLeader() {
            return !list.leaderAddress().isEmpty();
        }

        public boolean isFromLeader() {
            return list.leaderAddress().equals(address);
        }
    }

    private final List<String> seeds;
    private final Clock clock;
    private final Caller caller;
    private final World.Worker worker;

    /**
     * The pending request for the member list, by address. Concurrent searches for the leader share these requests, so
     * that each address has at most one.
     */
    private final Map<String, CompletableFuture<MembersReply>> pending = new HashMap<>();

    /**
     * Addresses learned from members that knew of no leader. Each address is mapped to the cluster of the member that
     * reported it. Used only until the client has learned its cluster's ID.
     */
    private final Map<String, ClusterIdentity> hints = new LinkedHashMap<>();

    /**
     * The IDs of this client's previous clusters. The client leaves a cluster when it switches to one that was restored
     * from that cluster's data.
     */
    private final Set<Long> left = new HashSet<>();

    private volatile long id;
    private volatile MemberList members = NO_MEMBERS;
    private volatile @Nullable MembersReply leaderless;
    private volatile boolean wrapsResults;
    private volatile String hintedKind = ApplicationKindCompatibility.NONE;
    private String name;
    private long replyCount;

    /**
     * The earliest term in which this client saw a leader in the cluster. It approximates the term in which the cluster
     * started.
     */
    private long term;

    /**
     * Creates an instance that does not know its cluster's ID yet.
     *
     * @param name the name that the cluster must have, or empty to accept any name
     */
    ClientClusterMembershipTracker(List<String> seeds, String name, Clock clock, Caller caller, World.Worker worker) {
        this.seeds = List.copyOf(seeds);
        this.name = name;
        this.clock = clock;
        this.caller = caller;
        this.worker = worker;
    }

    /** Returns the cluster ID, or 0 until the first response that names a leader. */
    public long id() {
        return id;
    }

    public MemberList members() {
        return members;
    }

    /**
     * Returns the cluster and the members that may serve stale queries, or null if none is known. Until the client is
     * bound, these come from the last search that found no leader. May be called from any thread.
     */
    public @Nullable MembersReply membersForStaleQueries() {
        long bound = id;
        return bound == 0 ? leaderless : new MembersReply(bound, "", members);
    }

    /** Records the response with which a search has ended, although it names no leader. */
    public void onNoLeader(MembersReply reply) {
        if (id == 0) {
            wrapsResults = reply.list().wrapsResults();
            leaderless = reply;
        }
    }

    /**
     * Returns the kind of application that the cluster runs, such as the key-value store. Until the client knows its
     * cluster's ID, returns the kind that any member last reported. May be called from any thread.
     */
    public String kind() {
        return id == 0 ? hintedKind : members.kind();
    }

    /**
     * Returns whether the members encode results with {@code Codec.nullable}, according to their latest response. May
     * be called from any thread.
     */
    boolean wrapsResults() {
        return wrapsResults;
    }

    /**
     * Returns whether the client does not know its cluster's ID yet, and would accept any cluster that responds at the
     * given address.
     */
    boolean acceptsAnyClusterAt(String address) {
        return id == 0 && name.isEmpty() && seeds.contains(address);
    }

    /** Returns the number of responses received from this client's cluster so far. */
    long replyCount() {
        return replyCount;
    }

    /** Returns the addresses that the application configured, followed by the addresses of the other known members. */
    public List<String> addresses() {
        Set<String> addresses = new LinkedHashSet<>(seeds);
        members.members().forEach(member -> addresses.add(member.address()));
        addresses.addAll(hints.keySet());
        addresses.remove("");
        return new ArrayList<>(addresses);
    }

    /** Returns whether a call to an address is pending. */
    boolean hasPendingCall(String address) {
        return pending.containsKey(address);
    }

    /**
     * Requests the member list from an address. The future fails unless the response comes from a cluster that this
     * client accepts.
     */
    CompletableFuture<MembersReply> ask(String address) {
        CompletableFuture<MembersReply> reply = pending.get(address);
        // Treat a completed call as absent. It is normally removed from the map, but the removal may have failed with
        // an OutOfMemoryError.
        if (reply == null || reply.isDone()) {
            reply = (id == 0 ? bind(address) : askBound(address))
                    .whenCompleteAsync((value, error) -> pending.remove(address), worker::execute);
            pending.put(address, reply);
        }
        return reply;
    }

    private CompletableFuture<MembersReply> bind(String address) {
        // Accept an unknown cluster only at an address that the application configured. An address learned from a
        // member list may since have been reused by an unrelated cluster.
        ClusterIdentity hint = seeds.contains(address) ? null : hints.get(address);
        return (hint == null ? identify(address, FIRST_CALL_TIMEOUT) : CompletableFuture.completedFuture(hint))
                .thenComposeAsync(found -> id == 0 ? askUnbound(address, found) : askBound(address), worker::execute);
    }

    private CompletableFuture<ClusterIdentity> identify(String address, Duration timeout) {
        return RpcClientUtils.members(caller, 0, address, timeout).thenApply(MemberList::cluster);
    }

    private CompletableFuture<MembersReply> askUnbound(String address, ClusterIdentity found) {
        if (!name.isEmpty() && !name.equals(found.name())) {
            return CompletableFuture.failedFuture(wrongName(address, found));
        }
        return RpcClientUtils.members(caller, found.id(), address, CALL_TIMEOUT)
                .thenApplyAsync(
                        list -> {
                            MembersReply reply = new MembersReply(found.id(), address, list);
                            if (id == 0 && !reply.knowsLeader()) {
                                list.members().forEach(member -> hints.put(member.address(), found));
                                hintedKind = list.kind();
                                return reply;
                            }
                            if (id == 0) {
                                id = found.id();
                                name = found.name();
                                hints.clear();
                            }
                            return requireOwn(reply);
                        },
                        worker::execute);
    }

    /**
     * Adopts the cluster ID of the given response, unless this client already has a cluster ID. Used when the hosts'
     * metadata group (the root group) has no leader, but another group on those hosts does.
     */
    public void bindToHosts(MembersReply reply) {
        if (id == 0) {
            id = reply.clusterId();
            hints.clear();
            accept(reply);
        }
    }

    private Exception wrongName(String address, ClusterIdentity found) {
        String setting = address + ": clusterName: \"" + name + "\" ";
        return CallException.otherCluster(setting + "is not the name of the cluster there, \"" + found.name()
                + "\". Correct the name or the address");
    }

    private CompletableFuture<MembersReply> askBound(String address) {
        long calledId = id;
        return RpcClientUtils.members(caller, calledId, address, CALL_TIMEOUT)
                .thenApplyAsync(list -> requireOwn(new MembersReply(calledId, address, list)), worker::execute);
    }

    private MembersReply requireOwn(MembersReply reply) {
        if (!accept(reply)) {
            throw new CompletionException(
                    CallException.otherCluster(reply.address() + ": another cluster listens there"));
        }
        return reply;
    }

    /** Records a member's response. Returns false if the response is not from the client's current cluster. */
    boolean accept(MembersReply reply) {
        MemberList list = reply.list();
        if (reply.clusterId() != id || list.cluster().id() != id) {
            return false;
        }
        replyCount++;
        if (term == 0 && reply.knowsLeader()) {
            term = list.term();
        }
        wrapsResults = list.wrapsResults();
        if (name.isEmpty()) {
            name = list.cluster().name();
        }
        if (reply.knowsLeader() || members.members().isEmpty()) {
            members = list;
        }
        return true;
    }

    /**
     * Switches the client to a newer cluster that was restored or recovered from the current one, and requests the new
     * cluster's members. The new cluster must have the same name and respond at one of the configured addresses. The
     * future fails if there is no such cluster.
     *
     * @param foreign those of the {@link #addresses} at which a different cluster responded while this client searched
     *     for its own
     * @param repliesBefore the {@link #replyCount} at the start of that search. The client does not switch if the
     *     current cluster has responded since then
     */
    CompletableFuture<MembersReply> followRestored(List<String> foreign, long repliesBefore) {
        long old = id;
        List<String> candidates =
                old == 0 ? List.of() : seeds.stream().filter(foreign::contains).toList();
        return StaggeredFailoverCaller.first(
                worker,
                candidates,
                StaggeredFailoverCaller.STEP_NANOS,
                address -> identify(address, CALL_TIMEOUT)
                        .thenCompose(found -> RpcClientUtils.members(caller, found.id(), address, CALL_TIMEOUT)
                                .thenComposeAsync(
                                        list -> {
                                            if (id == old && replyCount == repliesBefore && isSuccessor(found, list)) {
                                                if (left.contains(found.id()) || isOlder(list.term())) {
                                                    throw new CompletionException(
                                                            CallException.otherCluster(
                                                                    address
                                                                            + ": a restored cluster listens there that is older than this client's. If it is the right one, open a new client"));
                                                }
                                                follow(found, address);
                                            }
                                            return askBound(address);
                                        },
                                        worker::execute)));
    }

    private boolean isSuccessor(ClusterIdentity found, MemberList list) {
        return found.id() != id
                && ClusterIds.isRestored(found.id())
                && !name.isEmpty()
                && name.equals(found.name())
                && !list.leaderAddress().isEmpty();
    }

    /**
     * Returns whether a restored cluster is older than this client's current cluster. The term reveals the age, because
     * a restored cluster's first term is derived from the time of the restore.
     */
    private boolean isOlder(long restoredTerm) {
        return restoredTerm != 0
                && (restoredTerm < term
                        || ClusterIds.isFoundedAfter(id, ClusterIds.founded(restoredTerm, -1), clock.timeMillis()));
    }

    private void follow(ClusterIdentity found, String address) {
        LOG.warn(
                "no known member of cluster \"{}\" with id {} answers; the client follows the restored or recovered"
                        + " cluster with id {} at {}, which may lack the last writes",
                name,
                Long.toUnsignedString(id),
                Long.toUnsignedString(found.id()),
                address);
        left.add(id);
        id = found.id();
        term = 0;
        members = NO_MEMBERS;
    }
}
