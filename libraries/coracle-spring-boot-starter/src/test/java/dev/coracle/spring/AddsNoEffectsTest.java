package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.testsupport.Ports;
import java.time.Instant;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Timeout(60)
class AddsNoEffectsTest {
    static final class Reminder extends ActiveValueStateMachine<String, Long, Long> {
        Reminder() {
            super(0L, Codec.int64(), (count, command, effects) -> {
                if (command.equals("cancel")) {
                    effects.cancel("timer");
                } else {
                    effects.schedule("timer", Instant.MAX, command);
                }
                return new Next<>(count + 1, count + 1);
            });
        }
    }

    static final class Cancellations implements AddsNoEffects<String> {
        @Override
        public boolean test(String command) {
            return command.equals("cancel");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SuppressWarnings("unchecked")
    void aFullGroupTakesWhatTheBeanDeclares(boolean onHost) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(RaftAutoConfiguration.class, RaftHostAutoConfiguration.class))
                .withPropertyValues(
                        "coracle.raft-address=127.0.0.1:" + Ports.free(),
                        "coracle.in-memory=true",
                        "coracle.request-timeout=30s",
                        "coracle.host.enabled=" + onHost,
                        "coracle.max-effect-bytes=1B")
                .withBean(Reminder.class, Reminder::new)
                .withBean(Cancellations.class, Cancellations::new)
                .run(context -> {
                    Raft<String, Long, ?> raft = context.getBean(Raft.class);
                    raft.propose("set").join();
                    assertThatThrownBy(raft.propose("set")::join).hasMessageContaining("the group is full");
                    assertThat(raft.propose("cancel").join()).isEqualTo(2);
                });
    }
}
