package dev.coracle.examples.memstore;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import io.javalin.config.RoutesConfig;
import io.javalin.http.BadRequestResponse;
import io.javalin.http.Context;
import io.javalin.http.ForbiddenResponse;
import io.javalin.http.NotFoundResponse;
import io.javalin.http.ServiceUnavailableResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The web API. Any member takes any request, and forwards it to the leader if necessary. */
final class WebApi {
    private final Raft<Insert, @Nullable Void, HashStore> raft;

    WebApi(Raft<Insert, @Nullable Void, HashStore> raft) {
        this.raft = raft;
    }

    void addTo(RoutesConfig routes) {
        routes.before(WebApi::refuseOtherSites);
        routes.put("/store/{key}/{value}", this::put);
        routes.get("/store/{key}", this::get);
        routes.get("/leader", this::leader);
        routes.get("/debug", context -> context.json(raft.status().toJson()));
        routes.post("/snapshot", context -> whenDone(context, raft.snapshot()));
        routes.post("/leave", context -> whenDone(context, raft.leave()));
        routes.post("/transfer_leader/{id}", context -> whenDone(context, raft.transferLeadership(u64(context, "id"))));
        routes.exception(RaftException.class, WebApi::fail);
    }

    /** Keeps the pages of other sites from using this API through a browser on this machine. */
    private static void refuseOtherSites(Context context) {
        if (context.header("Origin") != null
                || !String.valueOf(context.host()).matches("(localhost|[0-9.]+)(:\\d+)?")) {
            throw new ForbiddenResponse("requests from other sites are not allowed");
        }
    }

    /**
     * Stores a value. The response is sent once a majority of the members has stored the command and it has been
     * applied.
     */
    private void put(Context context) {
        whenDone(context, raft.propose(new Insert(u64(context, "key"), context.pathParam("value"))));
    }

    /**
     * Returns the value of a key. The read is linearizable, so it sees every write that any member has acknowledged
     * before.
     */
    private void get(Context context) {
        long key = u64(context, "key");
        context.future(() -> raft.read(store -> store.get(key))
                .thenAccept(value -> context.result(value.orElseThrow(NotFoundResponse::new))));
    }

    private void leader(Context context) {
        Member leader = raft.leader().orElseThrow(() -> new ServiceUnavailableResponse("no leader is known"));
        context.result(Long.toUnsignedString(leader.id()));
    }

    private static void whenDone(Context context, CompletableFuture<?> request) {
        context.future(() -> request.thenRun(() -> context.result("OK")));
    }

    /** Responds with status 409 if the request certainly had no effect, and with 503 if it may have been applied. */
    private static void fail(RaftException failure, Context context) {
        context.status(failure.certainty() == RaftException.Certainty.NOT_DONE ? 409 : 503)
                .result(failure.certainty() + ": " + failure.getMessage());
    }

    private static long u64(Context context, String name) {
        try {
            return Long.parseUnsignedLong(context.pathParam(name));
        } catch (NumberFormatException e) {
            throw new BadRequestResponse(name + ": must be a whole number from 0 to 2^64 - 1");
        }
    }
}
