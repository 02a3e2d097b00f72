package dev.coracle.internal.assembly.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Cluster;
import dev.coracle.RaftListener;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.codec.raftify.Empty;
import dev.coracle.codec.raftify.Peers;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failures and calls that reach a member in the middle of its start. */
class ServerProcessComponentsTest {
    @TempDir
    Path directory;

    private final Error failure = new OutOfMemoryError("thrown by the test");

    /** The real world, in which something happens just before a member's port is opened. */
    private static World beforeBind(Consumer<World.Binding> event) {
        World real = World.real();
        return new World(real.clock(), real.disk(), real.random(), real.threads(), new World.Networks() {
            @Override
            public Network bind(World.Binding binding) throws IOException {
                event.accept(binding);
                return real.networks().bind(binding);
            }

            @Override
            public Caller caller(TlsCredentials credentials) {
                return real.networks().caller(credentials);
            }
        });
    }

    @Test
    void aMemberThatStopsWhileItBindsReleasesItsPort() throws Exception {
        String address = Cluster.freeAddresses(1).get(0);
        CompletableFuture<StopReason> stopped = new CompletableFuture<>();
        RaftListener listener = new RaftListener() {
            @Override
            public void onStopped(StopReason reason) {
                stopped.complete(reason);
            }
        };
        try (Cluster cluster = new Cluster(directory).with(builder -> builder.raftAddress(address))) {
            cluster.in(beforeBind(binding -> {
                binding.listener().failed(failure);
                stopped.join();
            }));
            assertThatThrownBy(() -> cluster.start("a", builder -> builder.listener(listener)))
                    .isInstanceOf(StartException.class)
                    .hasCause(failure);
            cluster.in(World.real());
            assertThat(cluster.start("a").propose("one").join()).isEqualTo(1);
        }
    }

    @Test
    void addressesAreRefusedUntilTheMembershipIsLoaded() throws Exception {
        CompletableFuture<Boolean> accepted = new CompletableFuture<>();
        RaftServiceHandler.Reply<Empty> reply = new RaftServiceHandler.Reply<>() {
            @Override
            public void done(Empty empty) {
                accepted.complete(true);
            }

            @Override
            public void failed(String text) {
                accepted.complete(false);
            }
        };
        try (Cluster cluster = new Cluster(directory)) {
            cluster.in(beforeBind(binding -> binding.raftServiceHandler().setPeers(new Peers(List.of()), reply)));
            cluster.start("a", builder -> builder.dialect(Dialect.RAFT_RS));
            assertThat(accepted).isCompletedWithValue(false);
        }
    }
}
