package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.store.Store;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Automatic removal in a simulated standalone store. */
@Tag("slow")
class LostStoreMemberTest {
    private static final Duration WAIT = Duration.ofSeconds(15);

    private final SimulationEnvironment world = new SimulationEnvironment(1);
    private final Map<Integer, Raft<?, ?, ?>> members = new HashMap<>();

    @AfterEach
    void close() {
        world.close();
    }

    @Test
    void aLostMemberIsRemovedOnceItHasAReplacementAndLaterJoinsUnderANewId() {
        IntStream.range(0, 4).forEach(host -> world.addHost());
        IntStream.range(0, 3).forEach(this::start);
        assertVotersBecome(0, 1, 2);
        Store client = StoreAccess.inWorld(Store.builder(), world.bootClient().world())
                .connect(to -> to.addresses(world.addresses()));
        assertThat(client.counter("visits").add(1)).isEqualTo(1);
        long lostId = members.get(0).id();

        world.crash(0);
        assertVotersBecome(0, 1, 2);
        start(3);
        assertVotersBecome(1, 2, 3);
        world.crash(1);
        assertVotersBecome(1, 2, 3);
        assertThat(client.counter("visits").add(1)).isEqualTo(2);

        start(0);
        world.run(WAIT);
        // The member may have learned of its removal only after its start.
        world.kill(0);
        start(0);
        assertVotersBecome(0, 2, 3);
        assertThat(members.get(0).id()).isNotEqualTo(lostId);
        assertThat(client.counter("visits").add(1)).isEqualTo(3);
    }

    private void assertVotersBecome(int... hosts) {
        world.run(WAIT.multipliedBy(2));
        assertThat(members.get(2).members())
                .noneMatch(member -> member.role() == Member.Role.LEARNER)
                .map(Member::address)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.of(hosts).mapToObj(world::address).toList());
    }

    private void start(int host) {
        String[] founders = world.addresses().subList(0, 3).toArray(String[]::new);
        SimProcess process = world.boot(world.host(host));
        process.start(() -> {
            try {
                Store store = StoreAccess.inWorld(Store.builder(), process.world())
                        .start(member -> member.raftAddress(world.address(host))
                                .dataDirectory(Path.of("/data"))
                                .segmentBytes(1 << 16)
                                .founders(founders)
                                .removeLostAfter(WAIT, 3));
                members.put(host, store.member().orElseThrow());
            } catch (Exception e) {
                world.violated(Invariant.RECOVERY, "host " + host + " did not start", e);
            }
        });
    }
}
