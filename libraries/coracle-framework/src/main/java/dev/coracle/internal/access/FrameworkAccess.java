package dev.coracle.internal.access;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.LogStoreFactory;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.RequestObserver;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.command.ClientEnvironment;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Calls the package-private methods of the entry points for Coracle's own modules, so that an IDE offers applications
 * only the methods that are meant for them. Thread-safe.
 */
public abstract class FrameworkAccess {
    private static volatile @Nullable FrameworkAccess instance;

    /** Returns the only instance. */
    public static FrameworkAccess get() {
        if (instance == null) {
            try {
                MethodHandles.lookup().ensureInitialized(Raft.class);
            } catch (IllegalAccessException e) {
                throw new AssertionError(e);
            }
        }
        return Objects.requireNonNull(instance);
    }

    /** Sets the instance. Called once, when {@link Raft} is initialized. */
    public static void install(FrameworkAccess access) {
        instance = access;
    }

    /** Starts a member in the given runtime environment. */
    public abstract <C, R extends @Nullable Object, S extends StateMachine<C, R>> Raft<C, R, S> start(
            RaftBuilder<C, R, S> builder, World world) throws StartException, StorageException;

    /**
     * Starts a member with a wrapper that lets a test harness observe the state machine. Commands, snapshots and
     * restores go to the wrapper, which must delegate them. Queries access the state machine directly.
     *
     * @param observer the wrapper. If it wraps a {@code DiskStateMachine}, it must be one too
     */
    public abstract <C, R extends @Nullable Object, S extends StateMachine<C, R>> Raft<C, R, S> start(
            RaftBuilder<C, R, S> builder, World world, StateMachine<C, R> observer)
            throws StartException, StorageException;

    /** Starts a host in the given runtime environment. */
    public abstract RaftHost start(RaftHostBuilder builder, World world) throws StartException, StorageException;

    /** Creates a client in the given runtime environment. */
    public abstract <C, R extends @Nullable Object> RaftClient<C, R> open(
            RaftClient.Builder<C, R> builder, World world);

    /** Creates a client of the key-value store, which finds the store on plain members or on hosts. */
    public abstract <C, R extends @Nullable Object> RaftClient<C, R> openToStore(
            RaftClient.Builder<C, R> builder, World world);

    /** Creates an operator's client in the given runtime environment. */
    public abstract ClusterClient open(ClusterClient.Builder builder, World world);

    /** Creates a client of hosts in the given runtime environment. */
    public abstract HostClient open(HostClient.Builder builder, World world);

    /** Opens a stopped member's data directory in the given runtime environment. */
    public abstract StoppedMember openMember(Path path, @Nullable LogStoreFactory logStore, World world)
            throws StartException, StorageException;

    /** Opens a stopped host's data directory in the given runtime environment. */
    public abstract StoppedHost openHost(Path path, World world) throws StartException, StorageException;

    /** Restores a member's backup into an empty directory in the given runtime environment. */
    public abstract void restoreMember(
            InputStream backup, Path path, StoreRevisions revisions, @Nullable LogStoreFactory logStore, World world)
            throws StartException, IOException, StorageException;

    /** Creates the first host of a new cluster from backups in the given runtime environment. */
    public abstract void restoreHost(Path path, StoreRevisions revisions, World world, StoppedHost.Source... sources)
            throws StartException, IOException, StorageException;

    /**
     * Sends a request to the leader's {@link DecidingStateMachine}, which executes it and replicates only the resulting
     * changes.
     *
     * @param timeout the maximum time to wait, greater than 0, or null for the default request timeout
     * @param reader converts the response, or throws a {@code RaftException} to fail the call. It must not block
     */
    public abstract <C, R extends @Nullable Object, T extends @Nullable Object> CompletableFuture<T> call(
            RaftClient<C, R> client,
            C request,
            DecidingStateMachine.Mode mode,
            @Nullable Duration timeout,
            Function<R, T> reader);

    /** Returns the clock, timer and promises that a client's requests use. */
    public abstract ClientEnvironment environment(RaftClient<?, ?> client);

    /**
     * Creates a group type whose replicas each run a {@link GroupService}, and apply commands on a dedicated thread.
     *
     * @param services creates a service in the host's runtime environment, each time a replica starts
     */
    public abstract <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupType<C, R, S> serviceType(
            String name,
            Function<World, ? extends GroupService<C, R, S>> services,
            Codec<C> commands,
            Codec<R> results);

    /**
     * Returns the service of a host's replica, if the replica is running and has one.
     *
     * @throws IllegalArgumentException if the host has not declared the group with this type
     */
    public abstract <C, R extends @Nullable Object, S extends StateMachine<C, R>>
            Optional<GroupService<C, R, S>> service(RaftHost host, String name, GroupType<C, R, S> type);

    /**
     * Returns whether clients may have used another group in place of this member's, because that one was restored,
     * emptied or deleted. The catalogue forgets deleted names, so the deletion of any older group counts.
     */
    public abstract boolean mayHavePredecessor(Raft<?, ?, ?> member);

    /** Returns the object of the given class that a host's state machines share, and creates it on the first call. */
    public abstract <T> T attachment(RaftHostBuilder builder, Class<T> type, Supplier<T> factory);

    /** Sets a data directory that the caller deletes when the host stops. */
    public abstract RaftHostBuilder temporaryDirectory(RaftHostBuilder builder, Path directory);

    /**
     * Sets the function that returns the level that a command requires. A command that requires more than the cluster's
     * level raises it permanently. Level 4 also requires a {@code DiskStateMachine} on every member.
     */
    public abstract <C, R extends @Nullable Object, S extends StateMachine<C, R>> RaftBuilder<C, R, S> commandLevel(
            RaftBuilder<C, R, S> builder, ToIntFunction<? super C> level);

    /** Makes a member behave like a release of a lower level, so that a test can found a cluster and upgrade it. */
    public abstract void claimLevel(RaftBuilder<?, ?, ?> builder, int level);

    /** Makes a host behave like a release of a lower level, so that a test can found a cluster and upgrade it. */
    public abstract void claimLevel(RaftHostBuilder builder, int level);

    /** Sets a listener that is told, on the starting thread, what a founder without data is waiting for. */
    public abstract void onBootstrapStatus(RaftBuilder<?, ?, ?> builder, Consumer<String> listener);

    /** Adds a sentence to the advice of a member or its host, and returns an action that removes it. */
    public abstract Runnable addAdvice(Raft<?, ?, ?> member, String text);

    /** Returns whether a member or its host may listen beyond loopback without mutual TLS. */
    public abstract boolean isInsecure(Raft<?, ?, ?> member);

    /** Returns a member's observer, so that a module can report an operation once even if it takes several requests. */
    public abstract Optional<RequestObserver> requestObserver(RaftBuilder<?, ?, ?> builder);

    /** Returns a client's request observer. */
    public abstract Optional<RequestObserver> requestObserver(RaftClient.Builder<?, ?> builder);

    /** Returns a host's request observer. */
    public abstract Optional<RequestObserver> requestObserver(RaftHost host);

    /** Returns a client's request timeout. */
    public abstract Duration requestTimeout(RaftClient.Builder<?, ?> builder);
}
