package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the lottery example of docs/guide/testing-your-state-machine.md, and checks that the guide shows this code. */
class LotteryTest {
    /** A lottery ticket. One person may own several. */
    static final class Ticket {
        final String owner;

        Ticket(String owner) {
            this.owner = owner;
        }
    }

    /**
     * The command "buy NAME" returns the number of tickets in the drum. "draw" removes a ticket and returns its owner.
     */
    static final class Lottery implements StateMachine<String, String> {
        final Collection<Ticket> drum;

        Lottery(Collection<Ticket> drum) {
            this.drum = drum;
        }

        @Override
        public String apply(String command) {
            if (command.startsWith("buy ")) {
                drum.add(new Ticket(command.substring("buy ".length())));
                return String.valueOf(drum.size());
            }
            if (drum.isEmpty()) {
                return "nobody";
            }
            Ticket drawn = drum.iterator().next();
            drum.remove(drawn);
            return drawn.owner;
        }

        @Override
        public PinnedState snapshot() {
            byte[] owners = drum.stream()
                    .map(ticket -> ticket.owner)
                    .collect(Collectors.joining("\n"))
                    .getBytes(StandardCharsets.UTF_8);
            return out -> out.write(owners);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            drum.clear();
            new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().forEach(owner -> drum.add(new Ticket(owner)));
        }
    }

    /** A workload in which four people buy tickets, and a ticket is drawn now and then. */
    record LotteryWorkload(boolean ordered) implements Workload<String, String, Lottery> {
        @Override
        public Lottery newMachine() {
            return new Lottery(ordered ? new LinkedHashSet<>() : new HashSet<>());
        }

        @Override
        public Codec<String> commands() {
            return Codec.utf8();
        }

        @Override
        public Codec<String> results() {
            return Codec.utf8();
        }

        @Override
        public Action<String, String, Lottery> next(RandomGenerator random) {
            String[] people = {"ada", "ben", "cleo", "dan"};
            return Action.command(random.nextInt(3) == 0 ? "draw" : "buy " + people[random.nextInt(people.length)]);
        }
    }

    @Test
    void theOrderOfAHashSetDiffersFromMemberToMember() {
        assertThatThrownBy(() -> Simulation.of(() -> new LotteryWorkload(false)).run(1))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("seed 1")
                .hasMessageContaining("on member");
    }

    @Test
    @Tag("slow")
    void theOrderOfPurchaseIsTheSameOnAllMembers() {
        for (long seed = 1; seed <= 3; seed++) {
            assertThat(Simulation.of(() -> new LotteryWorkload(true)).run(seed).applied())
                    .isPositive();
        }
    }

    @Test
    void aCustomScenarioRunsInASimulatedCluster() {
        SimulatedCluster<String, String> cluster = new SimulatedCluster<>(
                1, () -> new Lottery(new LinkedHashSet<>()), Codec.utf8(), Codec.utf8(), settings -> settings);
        for (int i = 0; i < 3; i++) {
            cluster.addHost();
        }
        for (int i = 0; i < 3; i++) {
            cluster.startFirst(i, 3);
        }
        cluster.run(Duration.ofSeconds(5));
        cluster.member(0, Lottery.class).propose("buy ada").join();
        cluster.crash(cluster.leader());
        cluster.run(Duration.ofSeconds(5));
        int tickets = cluster.member(cluster.leader(), Lottery.class)
                .read(lottery -> lottery.drum.size())
                .join();
        assertThat(tickets).isEqualTo(1);
        cluster.close();
    }

    @Test
    void aShardSurvivesItsLeader() throws Exception {
        var type = GroupType.of("lottery", name -> new Lottery(new LinkedHashSet<>()), Codec.utf8(), Codec.utf8());
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> {})) {
            hosts.shards("draws", type, 4, Codec.utf8(), Codec.utf8());
            for (int i = 0; i < 3; i++) {
                hosts.start(i);
            }
            hosts.run(Duration.ofSeconds(2));
            hosts.host(0).shards("draws", type).of("monday").propose("buy ada").join();
            int survivor = (hosts.leader("draws/0") + 1) % 3;
            hosts.crash(hosts.leader("draws/0"));
            hosts.run(Duration.ofSeconds(5));
            var draws = hosts.host(survivor).shards("draws", type);
            var replica = hosts.host(survivor).replica(draws.groupName(draws.indexOf("monday")), type);
            assertThat(replica.orElseThrow()
                            .read(lottery -> lottery.drum.size())
                            .join())
                    .isEqualTo(1);
        }
    }

    @Test
    void theGuideShowsThisCode() throws IOException {
        Path root = Path.of(System.getProperty("coracle.root"));
        List<String> guide = Files.readAllLines(root.resolve("docs/guide/testing-your-state-machine.md"));
        // Skip the guide's first example, which belongs to another module.
        guide = guide.subList(guide.indexOf("## Clusters under faults"), guide.size());
        List<String> source = Files.readAllLines(
                        root.resolve("testing/coracle-testkit/src/test/java/dev/coracle/testkit/LotteryTest.java"))
                .stream()
                .map(line -> line.strip().replace("static final class", "final class"))
                .toList();
        boolean inside = false;
        int shown = 0;
        for (String line : guide) {
            if (line.startsWith("```")) {
                inside = line.equals("```java");
            } else if (inside && !line.isBlank() && !line.strip().matches("(//|import ).*")) {
                assertThat(source).as("a line of the guide").contains(line.strip());
                shown++;
            }
        }
        assertThat(shown).isGreaterThan(40);
    }
}
