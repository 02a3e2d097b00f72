package dev.coracle;

import static dev.coracle.Hosts.SUM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The directory of a host, as the first version with hosts wrote it. The root group and {@code carts/1} have snapshots. */
@Timeout(90)
@Tag("slow")
class HostFixtureTest {
    record Deposit(String note, long amount) {}

    record Reordered(long amount, String note) {}

    static final GroupType<Deposit, Long, StateMachine<Deposit, Long>> DEPOSITS = GroupType.of(
            "deposits",
            group -> new ValueStateMachine<Deposit, Long, Long>(
                    0L,
                    Codec.int64(),
                    (total, deposit) -> new ValueStateMachine.Next<>(total + deposit.amount(), total)),
            Codec.records(Deposit.class),
            Codec.int64());

    static RaftHostBuilder declare(RaftHostBuilder builder) {
        return builder.segmentBytes(16 << 10).shards("carts", SUM, 2).group("deposits", DEPOSITS);
    }

    @Test
    void aHostStartsThereWithItsGroupsAndTheirShapes(@TempDir Path directory) throws Exception {
        try (Hosts hosts = new Hosts(directory)) {
            Path fixture = Path.of(HostFixtureTest.class.getResource("/host-1").toURI());
            try (Stream<Path> files = Files.walk(fixture)) {
                for (Path file : files.toList()) {
                    Files.copy(file, hosts.directory(1).resolve(fixture.relativize(file)));
                }
            }
            GroupType<Reordered, Long, StateMachine<Reordered, Long>> reordered = GroupType.of(
                    "deposits",
                    group -> new ValueStateMachine<Reordered, Long, Long>(
                            0L, Codec.int64(), (total, deposit) -> new ValueStateMachine.Next<>(total, total)),
                    Codec.records(Reordered.class),
                    Codec.int64());
            assertThatThrownBy(() ->
                            hosts.start(1, hosts.alone(1).clusterName("fixture").group("deposits", reordered)))
                    .hasMessageContaining("would be misread");

            RaftHost host = hosts.start(1, declare(hosts.alone(1).clusterName("fixture")));

            assertThat(host.client("carts/0", SUM).query(0L).join()).isEqualTo(600);
            assertThat(host.client("carts/1", SUM).query(0L).join()).isEqualTo(7);
            assertThat(host.client("deposits", DEPOSITS)
                            .propose(new Deposit("", 0))
                            .join())
                    .isEqualTo(40);
        }
    }
}
