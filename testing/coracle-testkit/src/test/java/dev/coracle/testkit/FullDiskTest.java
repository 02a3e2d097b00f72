package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.OwnStateMachineTest.GuestList;
import dev.coracle.wal.WalOptions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a member writes besides its log must wait for room as well. */
class FullDiskTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    @Test
    void aMemberRecordsANewMemberOnceItsDiskHasRoom() {
        try (SimulatedCluster<String, Void> cluster =
                new SimulatedCluster<>(1, GuestList::new, Codec.utf8(), Codec.nothing(), builder -> builder)) {
            for (int i = 0; i < 4; i++) {
                cluster.addHost();
            }
            for (int i = 0; i < 3; i++) {
                cluster.startFirst(i, 3);
            }
            cluster.run(Duration.ofSeconds(10));
            int full = (cluster.leader() + 1) % 3;
            SimDisk disk = cluster.internals().processes().host(full).disk();
            disk.setCapacity(disk.usedBytes());

            cluster.startJoining(3, List.of(cluster.leader()));
            assertThat(cluster.runUntil(() -> cluster.member(3) != null, LONG)).isTrue();
            cluster.run(Duration.ofSeconds(10));

            assertThat(cluster.stopReason(full)).isNull();
            assertThat(clusterFile(disk)).doesNotContain(cluster.address(3));
            disk.setCapacity(Long.MAX_VALUE);
            assertThat(cluster.runUntil(() -> clusterFile(disk).contains(cluster.address(3)), LONG))
                    .isTrue();
        }
    }

    @Test
    void aMemberJoinsWhileTheDiskRefusesCommands() {
        try (SimulatedCluster<String, Void> cluster = new SimulatedCluster<>(
                1, GuestList::new, Codec.utf8(), Codec.nothing(), builder -> builder.segmentBytes(16_384))) {
            int first = cluster.addHost();
            int joiner = cluster.addHost();
            cluster.internals().processes().host(first).disk().setCapacity(WalOptions.DEFAULTS.lowSpaceBytes());
            cluster.startFirst(first, 1);

            cluster.startJoining(joiner, List.of(first));

            assertThat(cluster.runUntil(() -> cluster.member(joiner) != null, LONG))
                    .isTrue();
        }
    }

    @Test
    void openingALeadersProposerUsesNoneOfTheReserve() {
        try (SimulatedCluster<String, Void> cluster = new SimulatedCluster<>(
                1, GuestList::new, Codec.utf8(), Codec.nothing(), builder -> builder.segmentBytes(16_384))) {
            int only = cluster.addHost();
            cluster.internals().processes().host(only).disk().setCapacity(WalOptions.DEFAULTS.lowSpaceBytes());
            cluster.startFirst(only, 1);
            cluster.run(Duration.ofSeconds(10));
            var member = cluster.member(only);

            assertThatThrownBy(member.asLeader(member.term())::join).hasMessageContaining("no space");
        }
    }

    private static String clusterFile(SimDisk disk) {
        return new String(disk.durableBytes(Path.of("/data/cluster"), 0, 10_000), StandardCharsets.UTF_8);
    }
}
