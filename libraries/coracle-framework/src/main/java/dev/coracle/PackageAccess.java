package dev.coracle;

import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.access.GroupService;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.client.StoreClientRouting;
import dev.coracle.internal.requests.command.ClientEnvironment;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Forwards the calls of Coracle's own modules to the package-private methods of this package. */
final class PackageAccess extends FrameworkAccess {
    @Override
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Raft<C, R, S> start(
            RaftBuilder<C, R, S> builder, World world) throws StartException, StorageException {
        return builder.start(world);
    }

    @Override
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Raft<C, R, S> start(
            RaftBuilder<C, R, S> builder, World world, StateMachine<C, R> observer)
            throws StartException, StorageException {
        return builder.start(world, observer);
    }

    @Override
    public RaftHost start(RaftHostBuilder builder, World world) throws StartException, StorageException {
        return builder.start(world);
    }

    @Override
    public <C, R extends @Nullable Object> RaftClient<C, R> open(RaftClient.Builder<C, R> builder, World world) {
        return builder.open(world);
    }

    @Override
    public <C, R extends @Nullable Object> RaftClient<C, R> openToStore(RaftClient.Builder<C, R> builder, World world) {
        return builder.open(world, new StoreClientRouting());
    }

    @Override
    public ClusterClient open(ClusterClient.Builder builder, World world) {
        return builder.open(world);
    }

    @Override
    public HostClient open(HostClient.Builder builder, World world) {
        return builder.open(world);
    }

    @Override
    public StoppedMember openMember(Path path, @Nullable LogStoreFactory logStore, World world)
            throws StartException, StorageException {
        return StoppedMember.open(path, logStore, world);
    }

    @Override
    public StoppedHost openHost(Path path, World world) throws StartException, StorageException {
        return StoppedHost.open(path, world);
    }

    @Override
    public void restoreMember(
            InputStream backup, Path path, StoreRevisions revisions, @Nullable LogStoreFactory logStore, World world)
            throws StartException, IOException, StorageException {
        StoppedMember.restore(backup, path, revisions, logStore, world);
    }

    @Override
    public void restoreHost(Path path, StoreRevisions revisions, World world, StoppedHost.Source... sources)
            throws StartException, IOException, StorageException {
        StoppedHost.restore(path, revisions, world, sources);
    }

    @Override
    public <C, R extends @Nullable Object, T extends @Nullable Object> CompletableFuture<T> call(
            RaftClient<C, R> client,
            C request,
            DecidingStateMachine.Mode mode,
            @Nullable Duration timeout,
            Function<R, T> reader) {
        return client.call(request, mode, timeout, reader);
    }

    @Override
    public ClientEnvironment environment(RaftClient<?, ?> client) {
        return client.environment();
    }

    @Override
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupType<C, R, S> serviceType(
            String name,
            Function<World, ? extends GroupService<C, R, S>> services,
            Codec<C> commands,
            Codec<R> results) {
        return GroupType.ofService(name, services, commands, results);
    }

    @Override
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Optional<GroupService<C, R, S>> service(
            RaftHost host, String name, GroupType<C, R, S> type) {
        return host.service(name, type);
    }

    @Override
    public boolean mayHavePredecessor(Raft<?, ?, ?> member) {
        return member.mayHavePredecessor() || ClusterIds.isRestored(member.clusterId());
    }

    @Override
    public <T> T attachment(RaftHostBuilder builder, Class<T> type, Supplier<T> factory) {
        return builder.attachment(type, factory);
    }

    @Override
    public RaftHostBuilder temporaryDirectory(RaftHostBuilder builder, Path directory) {
        return builder.temporaryDirectory(directory);
    }

    @Override
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> RaftBuilder<C, R, S> commandLevel(
            RaftBuilder<C, R, S> builder, ToIntFunction<? super C> level) {
        return builder.commandLevel(level);
    }

    @Override
    public void claimLevel(RaftBuilder<?, ?, ?> builder, int level) {
        builder.claimLevel(level);
    }

    @Override
    public void claimLevel(RaftHostBuilder builder, int level) {
        builder.claimLevel(level);
    }

    @Override
    public void onBootstrapStatus(RaftBuilder<?, ?, ?> builder, Consumer<String> listener) {
        builder.onBootstrapStatus(listener);
    }

    @Override
    public Runnable addAdvice(Raft<?, ?, ?> member, String text) {
        List<String> advice = member.advice();
        advice.add(text);
        return () -> advice.remove(text);
    }

    @Override
    public boolean isInsecure(Raft<?, ?, ?> member) {
        return member.isInsecure();
    }

    @Override
    public Optional<RequestObserver> requestObserver(RaftBuilder<?, ?, ?> builder) {
        return builder.requestObserver();
    }

    @Override
    public Optional<RequestObserver> requestObserver(RaftClient.Builder<?, ?> builder) {
        return builder.requestObserver();
    }

    @Override
    public Optional<RequestObserver> requestObserver(RaftHost host) {
        return host.requestObserver();
    }

    @Override
    public Duration requestTimeout(RaftClient.Builder<?, ?> builder) {
        return builder.requestTimeout();
    }
}
