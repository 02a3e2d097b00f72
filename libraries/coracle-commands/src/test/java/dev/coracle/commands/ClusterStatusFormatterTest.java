package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupCounts;
import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.Usage;
import dev.coracle.node.Vitals;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterStatusFormatterTest {
    @ParameterizedTest
    @ValueSource(strings = {"pending events and messages", "received messages", "timers", "keys"})
    void aLimitOfEffectsIsListedOnlyAboveOnePercent(String limit) {
        MemberReport host = host(new Usage("a/0: " + limit, 9, 900), new Usage("a/1: " + limit, 10, 900));

        assertThat(ClusterStatusFormatter.usage(List.of(host))).containsExactly("a/1: " + limit + ": 10 B of 900 B");
    }

    @Test
    void theFirstColumnOfHostsIsCalledHost() {
        List<String> lines = ClusterStatusFormatter.lines(
                List.of(host()), Map.of(host().member().id(), 17));
        assertThat(lines.get(0)).startsWith("HOST ");
        assertThat(lines.get(1).substring(lines.get(0).indexOf("REPLICAS"))).startsWith("17 ");
    }

    private static MemberReport host(Usage... usage) {
        return new MemberReport(
                Member.voter(1, "127.0.0.1:1"),
                "",
                "",
                1,
                1,
                Duration.ZERO,
                5,
                5,
                5,
                0,
                -1,
                List.of(),
                "",
                Vitals.UNKNOWN,
                false,
                0,
                List.of(),
                0,
                Heap.UNKNOWN,
                0,
                List.of(usage),
                new GroupCounts(2, 2, 0, 0, 0, 0),
                List.of(),
                11,
                Duration.ZERO,
                11);
    }
}
