package dev.coracle.etcd.internal.service;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Call;
import dev.coracle.etcd.internal.call.Errors;
import dev.coracle.etcd.internal.call.Methods;
import dev.coracle.etcd.internal.call.Unserved;
import dev.coracle.etcd.internal.wire.Body;
import dev.coracle.etcd.internal.wire.Parsers;
import dev.coracle.etcd.internal.wire.Response;
import dev.coracle.etcd.internal.wire.Responses;
import dev.coracle.store.StoreStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Implements etcd's {@code Cluster} and {@code Maintenance} services, except for membership changes. */
public final class ClusterService {
    private static final String MAINTENANCE = "etcdserverpb.Maintenance/";
    private static final long LIST_ALARMS = 0;
    private static final long DISARM = 2;

    private final Backend backend;
    private final Advertiser advertiser;

    public ClusterService(Backend backend, Advertiser advertiser) {
        this.backend = backend;
        this.advertiser = advertiser;
    }

    public void addTo(Methods methods) {
        methods.unary(
                "etcdserverpb.Cluster/MemberList", Parsers.number("MemberListRequest", "linearizable"), this::members);
        methods.unary(MAINTENANCE + "Status", bytes -> bytes, (unused, call) -> status());
        methods.unary(MAINTENANCE + "Alarm", Parsers.number("AlarmRequest", "action"), this::alarms);
        // Defragment does nothing, because the store is never fragmented.
        methods.unary(MAINTENANCE + "Defragment", bytes -> bytes, (unused, call) -> headerOnly());
    }

    /** Registers the {@code MoveLeader} method, which lets any client transfer leadership. */
    public void addMoveLeaderTo(Methods methods) {
        methods.unary(MAINTENANCE + "MoveLeader", Parsers.number("MoveLeaderRequest", "targetID"), this::moveLeader);
    }

    private CompletableFuture<Response> moveLeader(long target, Call call) {
        Raft<?, ?, ?> raft = backend.raft();
        if (!raft.isLeader()) {
            throw Errors.NOT_LEADER.asRuntimeException();
        }
        if (raft.members().stream()
                .noneMatch(member -> member.id() == target && member.role() != Member.Role.LEARNER)) {
            throw Errors.BAD_TRANSFEREE.asRuntimeException();
        }
        return raft.transferLeadership(target).thenCompose(unused -> headerOnly());
    }

    private CompletableFuture<Response> members(long linearizable, Call call) {
        call.allowRepetition();
        return (linearizable != 0 ? backend.latestState() : CompletableFuture.completedFuture(backend.localState()))
                .thenApply(state -> backend.header(state.revision())
                        .with(Responses.members(backend.raft().members(), member -> advertiser.urlsOf(member, state))));
    }

    private CompletableFuture<Response> status() {
        return backend.raft().statusAsync().thenApply(raft -> {
            StoreStatus store = backend.localState().status();
            List<String> errors =
                    raft.leader() == 0 ? List.of(String.valueOf(Errors.NO_LEADER.getDescription())) : List.of();
            return backend.header(store.revision()).with(Responses.status(raft, store, errors));
        });
    }

    /**
     * Lists or disarms alarms. The only alarm is {@code NOSPACE}. It is active for as long as the store refuses to
     * grow, so disarming it has no effect.
     *
     * <p>The alarm is hidden from health checks. A full store still serves reads, lease renewals and deletions, but a
     * failing health check would take all its members out of service at once. {@code etcdctl endpoint health} first
     * reads the key {@code health}, and then fails if any alarm is listed. A connection that has just read that key is
     * therefore told that there is no alarm.
     */
    private CompletableFuture<Response> alarms(long action, Call call) {
        if (action != LIST_ALARMS && action != DISARM) {
            throw Unserved.status(MAINTENANCE + "Alarm").asRuntimeException();
        }
        boolean listed = action == LIST_ALARMS && !call.connection().maybeEndProbe() && backend.refusesGrowth();
        return CompletableFuture.completedFuture(backend.header()
                .with(listed ? Responses.noSpaceAlarm(backend.raft().id()) : Body.EMPTY));
    }

    private CompletableFuture<Response> headerOnly() {
        return CompletableFuture.completedFuture(backend.header().with(Body.EMPTY));
    }
}
