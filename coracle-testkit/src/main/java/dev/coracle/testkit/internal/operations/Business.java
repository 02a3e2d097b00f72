package dev.coracle.testkit.internal.operations;

import dev.coracle.HostClient;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.effects.EffectsStatus;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** An application that runs through the operations, with its clients and its audit. Called by several threads. */
public interface Business {
    /** The names of the groups that all hosts declare. */
    List<String> declaredGroups();

    /** The names that the operator may create and delete, if any. */
    List<String> tenants();

    /** The name of the type of all groups but the {@link #deletableShards}. Each type must have three replicas. */
    String type();

    /** The shards of a declared set that the operator may delete and create again, if any. The set has the name of its type. */
    default List<String> deletableShards() {
        return List.of();
    }

    /** Sets whether the hosts that start from now on declare that set. */
    default void setDeclared(boolean isDeclared) {}

    /** Gives a host the groups, the type and the publishers of a release. */
    void configure(RaftHostBuilder host, Release release);

    /** Called before a replica uses its machine. A damaged one must fail to load its state. */
    void onReplica(World.Replica replica, StateMachine<?, ?> machine, boolean isDamaged);

    /** Begins one request of a client. It does not wait, and may fail. */
    CompletableFuture<?> request(HostClient hosts, List<String> groups, SplittableRandom random);

    /** Makes one group send another a message at which releases throw until they have fixed a bug. */
    CompletableFuture<?> provoke(HostClient hosts, String sender, String recipient, int bug);

    /** Makes a group send one of the {@link #tenants} a message that the tenant refuses. */
    default CompletableFuture<?> sendUnwanted(HostClient hosts, String sender, String tenant) {
        throw new UnsupportedOperationException("an application with tenants must implement sendUnwanted");
    }

    /** Makes the publishers fail for a group's events, or work again. */
    void setOutage(String group, boolean isDown);

    Reports reports();

    /** Does an operator's part for the work that a group's machine keeps itself, and tells what is still pending. */
    default CompletableFuture<List<String>> settle(HostClient hosts, String group, EffectsStatus status) {
        return CompletableFuture.completedFuture(List.of());
    }

    /** Reads a group's state for the audit. */
    CompletableFuture<?> read(HostClient hosts, String group);

    /** What is wrong or missing although nothing has said so. Called when all groups have been read, and nothing is pending. */
    List<String> audit();

    /** What has been seen to be wrong without an audit, and cannot become right again. */
    List<String> findings();
}
