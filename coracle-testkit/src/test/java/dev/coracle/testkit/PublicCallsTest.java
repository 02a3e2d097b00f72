package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.coracle.ClientSession;
import dev.coracle.ClusterClient;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A new public call needs an operation in the simulation, or a reason here. */
class PublicCallsTest {
    private static final int MOST_SEEDS = 30;

    private static final Map<String, List<String>> REASONS = Map.of(
            "returns what this process knows, and asks nobody",
            List.of(
                    "Raft.id/0",
                    "Raft.raftAddress/0",
                    "Raft.leader/0",
                    "Raft.isLeader/0",
                    "Raft.members/0",
                    "Raft.dialect/0",
                    "RaftClient.members/0",
                    "ClientSession.id/0",
                    "ClientSession.nextSequence/0"),
            "sends nothing; the commands of the resumed session are operations",
            List.of("Raft.session/2", "RaftClient.session/2"),
            "has no deadline; the simulation learns of every stop by it",
            List.of("Raft.stopped/0"));

    @Test
    void everyPublicCallIsMadeDuringTheFaultsOrHasAReason() {
        ((Logger) LoggerFactory.getLogger("dev.coracle")).setLevel(Level.OFF);
        // A list: an overload with as many parameters as another one shows as a call that is not made.
        List<String> calls = Stream.of(Raft.class, RaftClient.class, ClientSession.class, ClusterClient.class)
                .flatMap(type -> Stream.of(type.getMethods())
                        .filter(method -> method.getDeclaringClass() != Object.class)
                        .filter(method -> !Modifier.isStatic(method.getModifiers()) && !method.isBridge())
                        .map(method ->
                                type.getSimpleName() + "." + method.getName() + "/" + method.getParameterCount()))
                .toList();
        Set<String> covered = new TreeSet<>();
        REASONS.values().forEach(covered::addAll);

        for (long seed = 1; seed <= MOST_SEEDS && !covered.containsAll(calls); seed++) {
            covered.addAll(Simulation.ofStore().callsDuringFaults(seed));
        }

        assertThat(covered).containsExactlyInAnyOrderElementsOf(calls);
    }
}
