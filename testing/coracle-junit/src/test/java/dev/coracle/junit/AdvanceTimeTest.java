package dev.coracle.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Proposer;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
class AdvanceTimeTest {
    /** A positive command schedules the addition of that number in as many hours. */
    private static ActiveValueStateMachine<Long, Long, Long> newMachine() {
        return new ActiveValueStateMachine<>(0L, Codec.int64(), (sum, hours, effects) -> {
            if (hours > 0) {
                effects.schedule("in " + hours, effects.now().plus(Duration.ofHours(hours)), -hours);
            }
            long next = sum + Math.max(0, -hours);
            return new ValueStateMachine.Next<>(next, next);
        });
    }

    private static final GroupType<Long, Long, ActiveValueStateMachine<Long, Long, Long>> TYPE =
            GroupType.of("later", group -> newMachine(), Codec.int64(), Codec.int64());

    private static void check(Proposer<Long, Long> group, Consumer<Duration> advance) {
        group.propose(2L).join();
        group.propose(40L).join();

        advance.accept(Duration.ofHours(3));
        assertThat(group.propose(0L).join()).isEqualTo(2);
        advance.accept(Duration.ofDays(2));
        assertThat(group.propose(0L).join()).isEqualTo(42);
    }

    @Nested
    class OnMembers {
        @RegisterExtension
        final RaftClusterExtension<Long, Long, ?> cluster =
                RaftClusterExtension.of(AdvanceTimeTest::newMachine, Codec.int64(), Codec.int64());

        @Test
        void theTimersThatAreDueFire() {
            check(cluster.any(), cluster::advanceTime);
        }
    }

    @Nested
    class OnHosts {
        @RegisterExtension
        final RaftHostExtension hosts = RaftHostExtension.of(host -> host.group("later", TYPE));

        @Test
        void theTimersThatAreDueFire() {
            check(hosts.any().client("later", TYPE), hosts::advanceTime);
        }
    }
}
