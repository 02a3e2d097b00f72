package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.Usage;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Timeout(60)
class PublisherBeanTest {
    private static final Topic<Long> SUMS = Topic.of("sums", Codec.int64());

    static final class Announcer extends ActiveValueStateMachine<Long, Long, Long> {
        Announcer() {
            super(0L, Codec.int64(), (sum, number, effects) -> {
                effects.emit(SUMS, sum + number);
                return new Next<>(sum + number, sum + number);
            });
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SuppressWarnings("unchecked")
    void aBeanGetsTheEventsOfAMemberOrOfAHost(boolean onHost) {
        CompletableFuture<Long> published = new CompletableFuture<>();
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(RaftAutoConfiguration.class, RaftHostAutoConfiguration.class))
                .withPropertyValues(
                        "coracle.raft-address=127.0.0.1:" + TestPorts.take(),
                        "coracle.in-memory=true",
                        "coracle.host.enabled=" + onHost,
                        "coracle.application-version=3",
                        "coracle.effects-since=3",
                        "coracle.keep-keys=1h",
                        "coracle.max-effect-bytes=2MB")
                .withBean(Announcer.class, Announcer::new)
                .withBean(
                        PublisherBean.class,
                        () -> PublisherBean.of(
                                SUMS,
                                Publisher.blocking(events ->
                                        published.complete(events.get(0).value()))))
                .run(context -> {
                    Raft<Long, Long, ?> raft = context.getBean(Raft.class);
                    raft.propose(42L).join();

                    assertThat(published.get()).isEqualTo(42);
                    assertThat(raft.effectsStatus().usage())
                            .extracting(Usage::limitBytes)
                            .containsOnly(2L << 20);
                });
    }
}
