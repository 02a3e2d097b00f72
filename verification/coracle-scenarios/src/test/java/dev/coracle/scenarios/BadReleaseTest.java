package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftStatus;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.testkit.SimulatedHosts;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restarts simulated hosts with a release that cannot create one group's state machine. */
@Tag("slow")
class BadReleaseTest {
    private static final Duration BEYOND_PATIENCE = SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(8);
    private static final List<Integer> ALL = List.of(0, 1, 2);

    private boolean broken;
    private final GroupType<String, String, RegisterStateMachine> type = GroupType.of(
            "registers",
            group -> {
                if (broken && group.equals("carts/1")) {
                    throw new IllegalStateException("a library is missing");
                }
                return new RegisterStateMachine();
            },
            Codec.utf8(),
            Codec.utf8());
    private final SimulatedHosts hosts = new SimulatedHosts(1, 3, host -> host.heartbeatTicks(3))
            .shards("carts", type, 2, Codec.utf8(), Codec.utf8());

    @BeforeEach
    void start() {
        ALL.forEach(hosts::start);
        hosts.run(Duration.ofSeconds(2));
        broken = true;
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private RaftStatus status(int host) {
        return hosts.host(host).memberStatus().join();
    }

    @Test
    void aHostIsUnreadyUntilItsFailedReplicaRuns() {
        hosts.kill(2);
        hosts.start(2);
        hosts.run(BEYOND_PATIENCE);
        assertThat(status(2).isReady()).isFalse();
        assertThat(status(2).activity().unreadyReason())
                .contains("\"carts/1\" has failed to start", "roll it back", "a library is missing");
        assertThat(status(0).isReady()).isTrue();

        broken = false;
        hosts.host(2).restart("carts/1").join();
        hosts.run(Duration.ofSeconds(1));
        assertThat(status(2).isReady()).isTrue();
    }

    @Test
    void aGroupThatHasStoppedEverywhereTakesNoHostOutOfService() {
        ALL.forEach(hosts::kill);
        ALL.forEach(hosts::start);
        hosts.run(SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(3));
        assertThat(ALL).allMatch(host -> status(host).isReady());
    }

    /** A command that always throws leaves this state, because the last replica never learns that it is committed. */
    @Test
    void aGroupThatHasStoppedOnMostHostsTakesNoHostOutOfService() {
        List.of(1, 2).forEach(hosts::kill);
        List.of(1, 2).forEach(hosts::start);
        hosts.run(BEYOND_PATIENCE);
        assertThat(ALL).allMatch(host -> status(host).isReady());
    }
}
