package dev.coracle;

import static dev.coracle.Hosts.SUM;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.world.Caller;
import dev.coracle.internal.world.Network;
import dev.coracle.internal.world.World;
import io.grpc.ChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The bytes with which a {@link HostClient} fetches a backup, which never change. */
@Timeout(90)
@Tag("slow")
class HostBackupCallsTest {
    private static final HexFormat HEX = HexFormat.of();

    /**
     * What a host with the total 7 in its group {@code a} replied. The key is the kind of the call and its request, without the
     * time left that ends it.
     */
    private static final Map<String, String> REPLIES = Map.of(
            "75:",
            "010000000100000000000000010000000000000002000000000000000200000001000000000000000001000000016100"
                    + "00000373756d0000000b6170706c69636174696f6e00025137490dcb8dab000000010000000000000001000000000000"
                    + "0001000000000000000100000000000000010000000000",
            "76:00000001610000000000000000",
            "00003841d96af41b000001a2bdd3a24a0000000764656661756c7400000000000000014b7454246b93dbcf0000000f31"
                    + "32372e302e302e313a313030303100000000000000030000000000000002000000010000000000000001000000000000"
                    + "0000000000000000000000000000670000000000000003",
            "76:000000016100003841d96af41b",
            "436f7261536e6170000000020000002e0300000000000000020000000100000000000000010000000000000000000000"
                    + "000000000000000005000000000000000005010000000000000014000000000000000000000000000000030e88b6e000"
                    + "00000000000007");

    /** Answers the calls for a backup from the fixture. A real host answers the search for the cluster. */
    private record Replay(Caller network) implements Caller {
        @Override
        public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
            return call(0, address, kind, request, timeout);
        }

        @Override
        public CompletableFuture<byte[]> call(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            if (kind != CallKind.CATALOGUE.number() && kind != CallKind.GROUP_BACKUP.number()) {
                return network.call(clusterId, address, kind, request, timeout);
            }
            // That host did not read what follows the time in a request for the catalogue.
            String key = kind + ":"
                    + (kind == CallKind.CATALOGUE.number()
                            ? ""
                            : HEX.formatHex(request, 0, request.length - Long.BYTES));
            assertThat(REPLIES).containsKey(key);
            return CompletableFuture.completedFuture(HEX.parseHex(REPLIES.get(key)));
        }

        @Override
        public void close() {
            network.close();
        }
    }

    @Test
    void theFixtureGivesABackupThatIsRestored(@TempDir Path directory) throws Exception {
        World real = World.real();
        World.Networks networks = new World.Networks() {
            @Override
            public Network bind(World.Binding binding) {
                throw new UnsupportedOperationException("a client has no port");
            }

            @Override
            public Caller caller(ChannelCredentials credentials) {
                return new Replay(real.networks().caller(credentials));
            }
        };
        try (Hosts hosts = new Hosts(directory)) {
            hosts.start(1, hosts.alone(1).group("a", SUM));
            ByteArrayOutputStream backup = new ByteArrayOutputStream();
            try (HostClient client = HostClient.builder()
                    .addresses(hosts.address(1))
                    .requestTimeout(Hosts.PATIENCE)
                    .open(new World(real.clock(), real.disk(), real.random(), real.threads(), networks))) {
                client.backup(backup);
            }

            StoppedHost.restore(
                    hosts.directory(2), StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray())));
            RaftHost restored = hosts.start(2, hosts.alone(2).group("a", SUM));
            assertThat(restored.client("a", SUM).query(0L).join()).isEqualTo(7);
        }
    }
}
