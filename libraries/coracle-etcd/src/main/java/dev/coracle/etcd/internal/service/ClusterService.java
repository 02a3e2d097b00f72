package dev.coracle.etcd.internal.service;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.call.UnimplementedMethodErrors;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.etcd.internal.wire.ResponseBodyWriter;
import dev.coracle.store.StoreStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Implements etcd's {@code Cluster} and {@code Maintenance} services, except for membership changes. */
public final class ClusterService {
    private static final String MAINTENANCE = "etcdserverpb.Maintenance/";
    private static final long LIST_ALARMS = 0;
    private static final long DISARM = 2;

    private final LocalStoreBackend backend;
    private final ClientUrlAdvertiser advertiser;

    public ClusterService(LocalStoreBackend backend, ClientUrlAdvertiser advertiser) {
        this.backend = backend;
        this.advertiser = advertiser;
    }

    public void addTo(GrpcMethodRegistry methods) {
        methods.unary(
                "etcdserverpb.Cluster/MemberList",
                EtcdRequestParsers.number("MemberListRequest", "linearizable"),
                this::members);
        methods.unary(MAINTENANCE + "Status", bytes -> bytes, (unused, call) -> status());
        methods.unary(MAINTENANCE + "Alarm", EtcdRequestParsers.number("AlarmRequest", "action"), this::alarms);
        // Defragment does nothing, because the store is never fragmented.
        methods.unary(MAINTENANCE + "Defragment", bytes -> bytes, (unused, call) -> headerOnly());
    }

    /** Registers the {@code MoveLeader} method, which lets any client transfer leadership. */
    public void addMoveLeaderTo(GrpcMethodRegistry methods) {
        methods.unary(
                MAINTENANCE + "MoveLeader",
                EtcdRequestParsers.number("MoveLeaderRequest", "targetID"),
                this::moveLeader);
    }

    private CompletableFuture<EtcdResponse> moveLeader(long target, EtcdCall call) {
        Raft<?, ?, ?> raft = backend.raft();
        if (!raft.isLeader()) {
            throw EtcdErrors.NOT_LEADER.asRuntimeException();
        }
        if (raft.members().stream()
                .noneMatch(member -> member.id() == target && member.role() != Member.Role.LEARNER)) {
            throw EtcdErrors.BAD_TRANSFEREE.asRuntimeException();
        }
        return raft.transferLeadership(target).thenCompose(unused -> headerOnly());
    }

    private CompletableFuture<EtcdResponse> members(long linearizable, EtcdCall call) {
        call.allowRepetition();
        return (linearizable != 0 ? backend.latestState() : CompletableFuture.completedFuture(backend.localState()))
                .thenApply(state -> backend.header(state.revision())
                        .with(EtcdResponseFactory.members(
                                backend.raft().members(), member -> advertiser.urlsOf(member, state))));
    }

    private CompletableFuture<EtcdResponse> status() {
        return backend.raft().statusAsync().thenApply(raft -> {
            StoreStatus store = backend.localState().status();
            List<String> errors =
                    raft.leader() == 0 ? List.of(String.valueOf(EtcdErrors.NO_LEADER.getDescription())) : List.of();
            return backend.header(store.revision()).with(EtcdResponseFactory.status(raft, store, errors));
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
    private CompletableFuture<EtcdResponse> alarms(long action, EtcdCall call) {
        if (action != LIST_ALARMS && action != DISARM) {
            throw UnimplementedMethodErrors.status(MAINTENANCE + "Alarm").asRuntimeException();
        }
        boolean listed = action == LIST_ALARMS && !call.connection().maybeEndProbe() && backend.refusesGrowth();
        return CompletableFuture.completedFuture(backend.header()
                .with(listed ? EtcdResponseFactory.noSpaceAlarm(backend.raft().id()) : ResponseBodyWriter.EMPTY));
    }

    private CompletableFuture<EtcdResponse> headerOnly() {
        return CompletableFuture.completedFuture(backend.header().with(ResponseBodyWriter.EMPTY));
    }
}
