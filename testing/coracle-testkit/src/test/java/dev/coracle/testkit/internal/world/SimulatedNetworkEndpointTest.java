package dev.coracle.testkit.internal.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.Dialect;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.contracts.RecordingInbound.SnapshotResult;
import dev.coracle.contracts.Samples;
import dev.coracle.contracts.TransportContract;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The simulated network tells a member only what a real one could, and all that a real one would. */
class SimulatedNetworkEndpointTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimulationEnvironment world = new SimulationEnvironment(1);
    private final Peer sender = new Peer();
    private final Peer receiver = new Peer();

    @AfterEach
    void close() {
        world.close();
    }

    @Test
    void aRefusalArrives() {
        refuseOnce();
        world.run(SECOND);

        assertThat(sender.news).containsExactly("refused");
    }

    /** A member that hears of such a refusal takes itself for a copy, and stops. */
    @Test
    void aRefusalDoesNotArriveAfterALaterAcceptance() {
        refuseOnce();
        assertThat(shakeHands()).isTrue();
        world.run(SECOND);

        assertThat(sender.news).containsExactly("connected");
    }

    @Test
    void aTransferFailsIfItsReceiverEndsInTheMiddle() throws Exception {
        sendSnapshot();
        assertThat(world.runUntil(() -> !receiver.network.incoming().isEmpty(), SECOND))
                .isTrue();

        assertThatTheEndOfTheReceiverFailsIt();
    }

    @Test
    void aTransferFailsIfItsReceiverEndsBeforeReadingIt() throws Exception {
        world.pause(receiver.host, Duration.ofMinutes(1));
        sendSnapshot();
        world.run(SECOND);
        assertThat(receiver.network.incoming()).isEmpty();

        assertThatTheEndOfTheReceiverFailsIt();
    }

    private void refuseOnce() {
        receiver.verdict = Verdict.refused(RefusalCode.INCARNATION, "another node has this id");
        assertThat(shakeHands()).isFalse();
        assertThat(sender.news).as("the refusal is still on its way").isEmpty();
        receiver.verdict = Verdict.ACCEPTED;
    }

    private boolean shakeHands() {
        return sender.network.endpoint().shakeHands(receiver.network.endpoint(), 2);
    }

    private void sendSnapshot() throws Exception {
        Samples.save(sender.snapshots, 0, TransportContract.METADATA, new byte[100_000]);
        sender.network.transport().setPeer(2, world.address(receiver.host));
        sender.network.transport().send(0, TransportContract.install(1, 2));
    }

    /** Without that report, the leader would never send the snapshot again. */
    private void assertThatTheEndOfTheReceiverFailsIt() {
        assertThat(sender.inbound.snapshots).isEmpty();
        world.kill(receiver.host);
        world.run(SECOND);
        assertThat(sender.inbound.snapshots).containsExactly(new SnapshotResult(2, true));
    }

    /** A process that has a port and no member. */
    private final class Peer implements Admission, TransportListener {
        final int host = world.addHost();
        final MemorySnapshotStore snapshots = new MemorySnapshotStore();
        final RecordingInbound inbound = new RecordingInbound();
        final List<String> news = new ArrayList<>();
        final SimulatedGroupNetwork network;
        Verdict verdict = Verdict.ACCEPTED;

        Peer() {
            SimProcess process = world.host(host).boot(world.network(), turn -> {}, condition -> {});
            World.Binding binding = new World.Binding(
                    host + 1,
                    77,
                    1000 + host,
                    Dialect.NATIVE,
                    world.address(host),
                    snapshots,
                    1,
                    Long.MAX_VALUE,
                    bound -> 0,
                    this,
                    this,
                    (from, kind, request, responder) -> responder.refuse("no calls"),
                    null,
                    null,
                    null);
            network = (SimulatedGroupNetwork) world.network().bind(process, binding, false);
            network.transport().start(inbound);
        }

        @Override
        public Verdict admit(Handshake handshake, Connection connection) {
            return verdict;
        }

        @Override
        public void connected(long peer, long incarnation) {
            news.add("connected");
        }

        @Override
        public void refused(long peer, RefusalCode code, String text) {
            news.add("refused");
        }
    }
}
