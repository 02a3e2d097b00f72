package dev.coracle;

import static dev.coracle.Hosts.SUM;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class RaftHostTest {
    private Hosts hosts;

    @BeforeEach
    void create(@TempDir Path directory) {
        hosts = new Hosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    @Test
    void threeHostsKeepTheirGroupsApartAcrossARestart() throws Exception {
        UnaryOperator<RaftHostBuilder> groups =
                builder -> builder.group("orders", SUM).shards("carts", SUM.snapshotEntries(5), 2);
        hosts.startThree(groups);
        long[] expected = new long[2];
        for (long key = 1; key <= 30; key++) {
            Shards<Long, Long> carts = hosts.get((int) (key % 3) + 1).shards("carts", SUM);
            expected[carts.indexOf(key)] += key;
            assertThat(carts.of(key).propose(key).join()).isEqualTo(expected[carts.indexOf(key)]);
        }
        assertThat(hosts.get(2).client("orders", SUM).propose(7L).join()).isEqualTo(7);

        hosts.close();
        hosts.startThree(groups);

        for (int number = 1; number <= 3; number++) {
            RaftHost host = hosts.get(number);
            assertThat(host.client("orders", SUM).query(0L).join()).isEqualTo(7);
            assertThat(host.client("carts/0", SUM).query(0L).join()).isEqualTo(expected[0]);
            assertThat(host.replica("carts/1", SUM)
                            .orElseThrow()
                            .read(sum -> sum.total)
                            .join())
                    .isEqualTo(expected[1]);
            assertThat(host.status().groups())
                    .extracting(GroupStatus::name)
                    .containsExactly("carts/0", "carts/1", "orders");
        }
    }
}
