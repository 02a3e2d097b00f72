package dev.coracle.scenarios.operations;

import dev.coracle.HostClient;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.foundation.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * An application that keeps running while the simulated operator administers the cluster. It includes its own clients
 * and an audit of its state. Implementations must be thread-safe.
 */
public interface ApplicationUnderTest {
    /** Returns the names of the groups that all hosts declare. */
    List<String> declaredGroups();

    /** Returns the names of the groups that the operator may create and delete at run time. The list may be empty. */
    List<String> tenants();

    /**
     * Returns the name of the application's main group type. All groups have this type, except for the
     * {@link #deletableShards}. Each of the application's group types must have a replication factor of three.
     */
    String type();

    /**
     * Returns the names of the shards that the operator may delete and recreate, or an empty list. They form one shard
     * set, which the hosts declare at startup and which is named after its group type.
     */
    default List<String> deletableShards() {
        return List.of();
    }

    /**
     * Sets whether {@code configure} declares the shard set of the {@link #deletableShards}. The setting affects only
     * hosts that start after this call.
     */
    default void setDeclared(boolean isDeclared) {}

    /** Configures a host with the groups, group type and event publishers of the given application release. */
    void configure(RaftHostBuilder host, ApplicationRelease release);

    /**
     * Called when a replica starts, before the replica uses its state machine. If {@code isDamaged} is true, the
     * implementation must make {@code machine} fail when it loads its state.
     */
    void onReplica(World.Replica replica, StateMachine<?, ?> machine, boolean isDamaged);

    /** Starts one random client request without waiting for it. The request may fail. */
    CompletableFuture<?> request(HostClient hosts, List<String> groups, SplittableRandom random);

    /**
     * Makes {@code sender} send a poison message to {@code recipient}. Applying the message throws in every release
     * that has not fixed the given bug.
     */
    CompletableFuture<?> provoke(HostClient hosts, String sender, String recipient, int bug);

    /** Makes {@code sender} send a message that {@code tenant}, one of the {@link #tenants}, will refuse. */
    default CompletableFuture<?> sendUnwanted(HostClient hosts, String sender, String tenant) {
        throw new UnsupportedOperationException("an application with tenants must implement sendUnwanted");
    }

    /** Starts or ends an outage during which publishing a group's events fails. */
    void setOutage(String group, boolean isDown);

    AdminOperationListener reports();

    /**
     * Takes the steps that an operator would take to unblock a group's pending work. This is needed only if the group's
     * state machine has its own work queues. The returned future completes with a description of each item that is
     * still pending.
     */
    default CompletableFuture<List<String>> settle(HostClient hosts, String group, EffectsStatus status) {
        return CompletableFuture.completedFuture(List.of());
    }

    /** Reads a group's state, for {@code audit} to check later. */
    CompletableFuture<?> read(HostClient hosts, String group);

    /**
     * Checks the application's final state. Returns a description of each error or data loss that the operator was not
     * told about, either by an operation's result or by the cluster's status. Called when no work is pending, after
     * {@code read} has been called for all groups.
     */
    List<String> audit();

    /**
     * Returns the violations that the application has noticed so far while running, without waiting for the final
     * {@code audit}. The list contains only violations that cannot resolve themselves later.
     */
    List<String> findings();

    /** Releases the application's own threads at the end of a run. */
    default void close() {}
}
