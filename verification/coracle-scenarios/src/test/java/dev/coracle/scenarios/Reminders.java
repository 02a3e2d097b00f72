package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Topic;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Takes "emit TEXT", "timer NAME" for one in a month, "cancel NAME" and "send GROUP COMMAND". Its result is the entry's time. */
final class Reminders extends ActiveValueStateMachine<String, Long, Long> {
    static final Topic<String> NEWS = Topic.of("news", Codec.utf8());
    static final GroupType<String, Long, Reminders> TYPE =
            GroupType.of("reminders", group -> new Reminders(), Codec.utf8(), Codec.int64());
    static final Duration PATIENCE = Duration.ofSeconds(20);

    Reminders() {
        super(0L, Codec.int64(), (count, command, effects) -> {
            String[] words = command.split(" ", 3);
            switch (words[0]) {
                case "emit" -> effects.emit(NEWS, words[1]);
                case "timer" -> effects.schedule(words[1], effects.now().plus(Duration.ofDays(30)), "ring");
                case "cancel" -> effects.cancel(words[1]);
                case "send" -> effects.send(TYPE.recipient(words[1]), words[2]);
                default -> {}
            }
            return new Next<>(count + 1, effects.now().toEpochMilli());
        });
    }

    static <T> T await(SimulationEnvironment processes, CompletableFuture<T> call) {
        until(processes, call::isDone);
        return call.join();
    }

    static void until(SimulationEnvironment processes, BooleanSupplier condition) {
        assertThat(processes.runUntil(condition, PATIENCE)).isTrue();
    }
}
