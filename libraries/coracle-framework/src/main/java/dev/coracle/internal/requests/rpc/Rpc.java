package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.foundation.world.Caller;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Declares a remote procedure call. An {@link RpcTable} serves it.
 *
 * @param number identifies the RPC on the wire. The number 76 is retired, and must not be reused
 * @param role the role that the caller's certificate must grant
 * @param <Q> the type of the request
 * @param <R> the type of the response
 */
public record Rpc<Q, R>(
        int number, Role role, Purpose purpose, WireFormat<Q> request, WireFormat<R> response, Retry retry) {
    /** A caller's role. Each role includes the permissions of the roles declared before it. */
    public enum Role {
        CLIENT,
        ADMINISTRATOR,
        MEMBER
    }

    /** What a call is for, which decides how it is admitted and routed. */
    public enum Purpose {
        /** A call that is needed to join or operate a cluster. */
        OPERATION,
        /** An operation that adds, removes or changes a member. */
        MEMBER_CHANGE,
        /** A call that carries application commands, which application code must decode and check. */
        COMMAND,
        /** A call that carries an application's query. */
        QUERY,
        /** Another call that uses the replicated state. */
        STATE_ACCESS,
        /** A call that frees replicated state before it expires, for example by closing a client session. */
        CLEANUP,
        /** A call that prepares for the application's next request, for example by waiting for a log index. */
        PRECONDITION
    }

    /** When a {@code LeaderTask} is sent again although an earlier attempt may have taken effect. */
    public enum Retry {
        NEVER,
        /** The task is idempotent, and is retried when an attempt fails. */
        ON_FAILURE,
        /**
         * The task is idempotent, and each attempt also has its own timeout, so that one unresponsive member or
         * isolated leader does not use up all the time.
         */
        ON_TIMEOUT
    }

    public static <Q, R> Rpc<Q, R> of(
            int number, Role role, Purpose purpose, WireFormat<Q> request, WireFormat<R> response) {
        return new Rpc<>(number, role, purpose, request, response, Retry.NEVER);
    }

    public Rpc<Q, R> retried(Retry when) {
        return new Rpc<>(number, role, purpose, request, response, when);
    }

    /**
     * Sends a request. All errors are reported through the future, and a malformed response as an {@link IOException}.
     *
     * @param clusterId see {@link RpcClientUtils#send}
     */
    public CompletableFuture<R> call(Caller caller, long clusterId, String address, Q arguments, Duration timeout) {
        return RpcClientUtils.send(caller, clusterId, address, this, request.encode(arguments), timeout)
                .thenApply(RpcClientUtils.decoding(address, response::decode));
    }

    /** Returns whether a member serves this call even when it is refusing ordinary client calls because of overload. */
    public boolean isEssential() {
        return purpose == Purpose.OPERATION || changesMembers();
    }

    public boolean changesMembers() {
        return purpose == Purpose.MEMBER_CHANGE;
    }

    public boolean isCommand() {
        return purpose == Purpose.COMMAND;
    }

    public boolean isQuery() {
        return purpose == Purpose.QUERY;
    }

    /** Returns whether the call carries values of the application's command and result codecs. */
    public boolean usesCodecs() {
        return isCommand() || isQuery();
    }

    /** Returns whether the call is an application's access to a group's state machine or its sessions. */
    public boolean isClientAccessToState() {
        return isQuery() || (role == Role.CLIENT && (needsSettledReplica() || purpose == Purpose.CLEANUP));
    }

    /**
     * Returns whether this call should avoid a replica that is being moved to another host. Such a replica might stop
     * before it learns the call's outcome.
     */
    public boolean needsSettledReplica() {
        return usesCodecs() || purpose == Purpose.STATE_ACCESS;
    }
}
