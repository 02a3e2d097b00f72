package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Topic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application's machine with effects, in a simulation that knows nothing of its topic. */
@Tag("slow")
class OwnEffectsTest {
    private static final Topic<Long> RINGS = Topic.of("rings", Codec.int64());

    /** Counts the timers that have fired. */
    private static final class Alarms extends ActiveValueStateMachine<String, Long, Long> {
        Alarms() {
            super(0L, Codec.int64(), (rings, command, effects) -> {
                if (command.equals("ring")) {
                    effects.emit(RINGS, rings);
                    return new Next<>(rings + 1, rings + 1);
                }
                effects.schedule(command, effects.now().plus(Duration.ofMillis(300)), "ring");
                return new Next<>(rings, rings);
            });
        }
    }

    private record Sleepers(AtomicLong rings) implements Workload<String, Long, Alarms> {
        @Override
        public Alarms newMachine() {
            return new Alarms();
        }

        @Override
        public Codec<String> commands() {
            return Codec.utf8();
        }

        @Override
        public Codec<Long> results() {
            return Codec.int64();
        }

        @Override
        public Action<String, Long, Alarms> next(RandomGenerator random) {
            return Action.command("alarm " + random.nextInt(100));
        }

        @Override
        public List<Action<String, Long, Alarms>> lastQueries() {
            return List.of(Action.query("rings", alarms -> rings.accumulateAndGet(alarms.value(), Math::max)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void timersFireUnderFaultsAndTheMembersAgree(boolean onHosts) {
        Sleepers workload = new Sleepers(new AtomicLong());
        (onHosts ? Simulation.ofHosts(() -> workload) : Simulation.of(() -> workload)).run(1);
        assertThat(workload.rings()).hasPositiveValue();
    }
}
