package dev.coracle;

import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts hosts without a group type. The first release has the type "sum", and the second adds two more. */
@Tag("slow")
class GroupTypeRollbackTest {
    private static final List<Integer> ALL = List.of(1, 2, 3);

    private Hosts hosts;

    @BeforeEach
    void deployTwoReleases(@TempDir Path directory) throws Exception {
        hosts = new Hosts(directory).withShortElectionTimeout();
        hosts.startThree(builder -> builder.group("sum", Hosts.SUM));
        assertThat(hosts.get(1).client("sum", Hosts.SUM).query(0L).join()).isZero();
        deployEverywhere("sum", "carts", "orders");
        hosts.get(1).client("carts", type("carts")).propose(5L).join();
        for (int number : ALL) {
            until(
                    "host " + number + " has stored the write",
                    () -> hosts.get(number)
                            .replica("carts", type("carts"))
                            .map(replica -> replica.read(sum -> sum.total).join() == 5)
                            .orElse(false));
        }
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private static GroupType<Long, Long, Hosts.Sum> type(String name) {
        return GroupType.of(name, group -> new Hosts.Sum(), Codec.int64(), Codec.int64());
    }

    private RaftHost restart(int number, String... types) throws Exception {
        hosts.get(number).close();
        RaftHostBuilder builder = hosts.first(number);
        for (String name : types) {
            builder.group(name, type(name));
        }
        return hosts.start(number, builder);
    }

    private void deployEverywhere(String... types) throws Exception {
        for (int number : ALL) {
            RaftHost host = restart(number, types);
            until(
                    "host " + number + " is ready",
                    () -> host.memberStatus().join().isReady());
        }
    }

    private void assertRolloutHalts(String... types) throws Exception {
        RaftHost host = restart(3, types);
        until(
                "the host names the missing type",
                () -> host.memberStatus().join().activity().unreadyReason().contains("has no type"));
    }

    @Test
    void aRollbackCompletesAndKeepsTheData() throws Exception {
        byte[] fixture;
        try (InputStream in = getClass().getResourceAsStream("/types-1.txt")) {
            fixture = in.readAllBytes();
        }
        assertThat(hosts.directory(1).resolve("types")).hasBinaryContent(fixture);

        deployEverywhere("sum");

        // A single host with the type would wait for its groups until they count as stalled.
        for (int number : ALL) {
            restart(number, "sum", "carts", "orders");
        }
        assertThat(hosts.get(1).client("carts", type("carts")).query(0L).join()).isEqualTo(5);
    }

    @Test
    void aReleaseThatIsNoRollbackHaltsItsRollout() throws Exception {
        assertRolloutHalts("carts", "orders");
        assertRolloutHalts("sum", "orders");
        assertRolloutHalts("sum", "renamed");

        // A directory of an earlier Coracle release does not record the order of its types.
        Files.delete(hosts.directory(3).resolve("types"));
        assertRolloutHalts("sum");
        assertRolloutHalts("sum");
    }
}
