package dev.coracle.server.internal.web;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftStatus;
import dev.coracle.raft.RoleName;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import java.util.Locale;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The HTTP routes for inspecting and operating the member and its cluster. Except for {@code /log}, they follow the
 * memstore example of raftify, a Raft framework for Rust.
 *
 * <ul>
 *   <li>{@code GET /leader} and {@code GET /leader_id} return the leader's ID.
 *   <li>{@code GET /peers} returns the members, and {@code GET /debug} returns this member's state, both in raftify's
 *       JSON format.
 *   <li>{@code POST /log/{levels}} sets the log levels, in the format of {@code CORACLE_LOG}.
 *   <li>{@code POST /snapshot}, {@code /leave}, {@code /leave_joint}, {@code /transfer_leader/{id}} and
 *       {@code /campaign} perform the named operation, and respond with {@code OK}.
 *   <li>{@code POST /demote/{term}/{leader_id}} makes this member step down if it is the leader in that term. The ID
 *       must be a voter's ID or 0, but has no effect, because an election chooses the next leader.
 * </ul>
 */
final class MemberRoutes {
    /** The list of these routes and those of {@link MonitoringRoutes}, for the bodies of 404 and 405 responses. */
    static final String USAGE = "GET /leader, /peers, /debug, /metrics, /health/live, /health/ready;"
            + " POST /snapshot, /leave, /leave_joint, /campaign, /transfer_leader/{id},"
            + " /demote/{term}/{leader_id}, /log/{levels}";

    private final PendingRequestLimiter pending;
    private final Consumer<String> logLevels;
    private final LateInitializedValue<Raft<?, ?, ?>> started = new LateInitializedValue<>();

    MemberRoutes(PendingRequestLimiter pending, Consumer<String> logLevels) {
        this.pending = pending;
        this.logLevels = logLevels;
    }

    void addTo(RoutesConfig routes) {
        HttpExchangeUtils.answerReads(routes, "/leader", this::leader);
        HttpExchangeUtils.answerReads(routes, "/leader_id", this::leader);
        HttpExchangeUtils.answerReads(routes, "/peers", context -> HttpExchangeUtils.json(context, peers()));
        HttpExchangeUtils.answerReads(
                routes,
                "/debug",
                context -> HttpExchangeUtils.json(context, raft().status().toJson()));
        routes.post("/snapshot", context -> whenDone(context, () -> raft().snapshot()));
        routes.post("/leave", this::leave);
        routes.post("/leave_joint", context -> whenDone(context, () -> raft().leaveJoint()));
        routes.post("/transfer_leader/{id}", this::transferLeader);
        routes.post("/campaign", this::campaign);
        routes.post("/demote/{term}/{leader_id}", this::demote);
        routes.post("/log/{levels}", this::setLogLevels);
    }

    void serve(Raft<?, ?, ?> raft) {
        started.set(raft);
    }

    private void leader(Context context) {
        Member leader = raft().leader()
                .orElseThrow(() -> new HttpResponseException(503, "no leader is known; ask again in a moment"));
        HttpExchangeUtils.plain(context, Long.toUnsignedString(leader.id()));
    }

    private String peers() {
        StringJoiner peers = new StringJoiner(",", "{", "}");
        for (Member member : raft().members()) {
            String role = member.role().name();
            peers.add("\"" + Long.toUnsignedString(member.id()) + "\":{\"addr\":\"" + member.address()
                    + "\",\"initial_role\":\"" + role.charAt(0)
                    + role.substring(1).toLowerCase(Locale.ROOT)
                    + "\",\"client_tls_config\":null}");
        }
        return peers.toString();
    }

    private void leave(Context context) {
        // Refuse a query string: it might name another member, but this request always removes the local member.
        if (!Objects.requireNonNullElse(context.queryString(), "").isEmpty()) {
            StrictRequestValidator.refuseQuery(context, "");
        }
        whenDone(context, () -> raft().leave());
    }

    private void transferLeader(Context context) {
        long id = HttpExchangeUtils.u64("id", context, 2);
        requireVoter("id", id);
        whenDone(context, () -> raft().transferLeadership(id));
    }

    private void requireVoter(String field, long id) {
        if (!isVoter(id)) {
            throw new HttpResponseException(
                    400, field + ": " + Long.toUnsignedString(id) + " is not a voter of this cluster");
        }
    }

    private boolean isVoter(long id) {
        return raft().members().stream().anyMatch(member -> member.id() == id && member.role() != Member.Role.LEARNER);
    }

    private void campaign(Context context) {
        if (!isVoter(raft().id())) {
            throw new HttpResponseException(409, "this member is not a voter, and only voters can lead");
        }
        raft().campaign();
        // The member handles requests in order, so this status reflects the campaign() call above. A member that is
        // still a follower did not start an election.
        RaftStatus status = raft().status();
        if (status.role() == RoleName.FOLLOWER) {
            String id = Long.toUnsignedString(raft().id());
            throw new HttpResponseException(
                    409,
                    status.leader() == 0
                            ? "this member cannot start an election yet: it has just started, or heard from a leader; ask again in a moment"
                            : Long.toUnsignedString(status.leader()) + " is the leader; POST /transfer_leader/" + id
                                    + " makes this member lead instead");
        }
        HttpExchangeUtils.plain(context, "OK");
    }

    private void setLogLevels(Context context) {
        try {
            logLevels.accept(HttpExchangeUtils.segment("levels", context, 2));
        } catch (IllegalArgumentException e) {
            throw new HttpResponseException(400, String.valueOf(e.getMessage()));
        }
        HttpExchangeUtils.plain(context, "OK");
    }

    private void demote(Context context) {
        long term = HttpExchangeUtils.u64("term", context, 2);
        long next = HttpExchangeUtils.u64("leader_id", context, 3);
        if (next != 0) {
            requireVoter("leader_id", next);
        }
        whenDone(context, () -> raft().stepDown(term));
    }

    private void whenDone(Context context, Supplier<? extends CompletableFuture<?>> request) {
        pending.answer(context, request, ignored -> HttpExchangeUtils.plain(context, "OK"));
    }

    private Raft<?, ?, ?> raft() {
        return started.get();
    }
}
