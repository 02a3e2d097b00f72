package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftListener;
import dev.coracle.Usage;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;

@Timeout(60)
@Tag("slow")
@Tag("jdk")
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
                        "coracle.raft-address=127.0.0.1:" + Ports.free(),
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

    record News(String text) {}

    @Configuration(proxyBeanMethods = false)
    static class Shop {
        final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

        @Bean
        PublisherBean<Long> sums(ApplicationEventPublisher spring) {
            return PublisherBean.of(
                    SUMS,
                    Publisher.blocking(events -> events.stream()
                            .filter(event -> event.value() == 1)
                            .forEach(event -> spring.publishEvent(new News("first sum")))));
        }

        @Bean
        RaftListener listener(ApplicationEventPublisher spring) {
            return new RaftListener() {
                @Override
                public void onLeadershipGained(long term) {
                    spring.publishEvent(new News("leads"));
                }
            };
        }

        @Bean
        Object slowService(Raft<Long, Long, ?> raft) {
            for (int i = 0; i < 50; i++) {
                raft.propose(1L).join();
            }
            assertThat(raft.effectsStatus().backlogs())
                    .extracting(backlog -> backlog.count())
                    .containsExactly(50L);
            return new Object();
        }

        @EventListener
        void hear(News news) {
            heard.add(news.text());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eventsDuringTheStartReachTheListeners(boolean onHost) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(RaftAutoConfiguration.class, RaftHostAutoConfiguration.class))
                .withPropertyValues(
                        "coracle.raft-address=127.0.0.1:0",
                        "coracle.in-memory=true",
                        "coracle.request-timeout=30s",
                        "coracle.host.enabled=" + onHost)
                .withBean(Announcer.class, Announcer::new)
                .withUserConfiguration(Shop.class)
                .run(context -> {
                    BlockingQueue<String> heard = context.getBean(Shop.class).heard;
                    assertThat(List.of(heard.take(), heard.take())).containsExactlyInAnyOrder("first sum", "leads");
                });
    }

    @Test
    void nothingIsPublishedOrConfirmedOnceTheOwnContextCloses() throws Exception {
        var context = new AnnotationConfigApplicationContext(PublisherLifecycleGuard.class);
        PublisherLifecycleGuard gate = context.getBean(PublisherLifecycleGuard.class);
        try (var child = new GenericApplicationContext(context)) {
            child.refresh();
        }
        assertThat(gate.guard(Publisher.blocking(events -> {})).publish(List.of()))
                .isCompleted();
        CompletableFuture<Boolean> stored = new CompletableFuture<>();
        var running = gate.guard(events -> stored).publish(List.of());
        context.addApplicationListener(closing -> stored.complete(true));

        context.close();

        assertThat(stored).isDone();
        assertThat(running).isNotDone();
        assertThat(gate.guard(events -> fail("called")).publish(List.of())).isNotDone();
    }

    @Test
    void aFailedStartReleasesThePublishersThread() throws Exception {
        PublisherLifecycleGuard gate = new PublisherLifecycleGuard(new GenericApplicationContext());
        gate.destroy();
        assertThat(gate.guard(events -> fail("called")).publish(List.of())).isNotDone();
    }

    @Test
    void aListenerIsCalledDuringASlowStartAndEachOfItsSpringEventsArrivesOnce() {
        try (var context = new AnnotationConfigApplicationContext()) {
            context.register(PublisherLifecycleGuard.class, Inbox.class);
            // Runs when the @EventListener methods are registered, but before the replay.
            context.registerBean(SmartInitializingSingleton.class, () -> () -> notifyListener(context, 2));
            context.registerBean(
                    RaftListener.class,
                    () -> new Shop().listener(event -> onOtherThread(() -> context.publishEvent(event))));
            context.registerBean(
                    ListenerBeanNotifier.class,
                    () -> new ListenerBeanNotifier(
                            context.getBeanProvider(RaftListener.class), context, Duration.ZERO));
            context.registerBean("slow", Boolean.class, () -> {
                notifyListener(context, 1);
                context.publishEvent(new News("from the startup thread"));
                return true;
            });
            context.refresh();

            assertThat(context.getBean(Inbox.class).heard).containsExactly("leads", "leads");
        }
    }

    private static void notifyListener(GenericApplicationContext context, long term) {
        context.getBean(ListenerBeanNotifier.class).forMember().get(0).onLeadershipGained(term);
    }

    private static void onOtherThread(Runnable action) {
        CompletableFuture.runAsync(action, task -> new Thread(task).start()).join();
    }

    static class Inbox {
        final List<String> heard = new CopyOnWriteArrayList<>();

        @EventListener
        void hear(News news) {
            heard.add(news.text());
        }

        @EventListener
        void ignore(Long other) {
            heard.add("an event of another type");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRemovedStartPropertyFailsTheStart(boolean onHost) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(RaftAutoConfiguration.class, RaftHostAutoConfiguration.class))
                .withPropertyValues(
                        "coracle.raft-address=127.0.0.1:0",
                        "coracle.in-memory=true",
                        "coracle.host.enabled=" + onHost,
                        "coracle.publishers.start=beans-created")
                .withBean(Announcer.class, Announcer::new)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll("coracle.publishers.start", "ApplicationRunner"));
    }

    @ParameterizedTest
    @CsvSource({"2147483645, false", "2147483647, true"})
    void publishersStartJustBeforeTheDefaultPhase(int phase, boolean runs) throws Exception {
        try (var context = new AnnotationConfigApplicationContext();
                Warnings warnings = new Warnings()) {
            var publishing = new FutureTask<>(() -> {
                PublisherLifecycleGuard gate = context.getBean(PublisherLifecycleGuard.class);
                gate.patience = runs ? Duration.ofDays(1) : Duration.ZERO;
                return gate.guard(Publisher.blocking(events -> {})).publish(List.of());
            });
            context.register(PublisherLifecycleGuard.class);
            context.registerBean(
                    SmartLifecycle.class,
                    () -> new CallbackLifecycle(
                            phase,
                            () -> {
                                new Thread(publishing).start();
                                Await.until(() -> publishing.isDone()
                                        || warnings.lines.stream()
                                                .anyMatch(line -> line.contains("ApplicationRunner")));
                                assertThat(publishing.isDone()).isEqualTo(runs);
                            },
                            () -> {}));
            context.refresh();
            assertThat(publishing.get()).isCompleted();
        }
    }

    @Test
    void aBatchThatOverlapsAStopIsRetriedAfterTheRestart() throws Exception {
        try (var context = new AnnotationConfigApplicationContext(PublisherLifecycleGuard.class)) {
            CompletableFuture<Boolean> stored = new CompletableFuture<>();
            Publisher<Long> publisher =
                    context.getBean(PublisherLifecycleGuard.class).guard(events -> stored);
            var overlapping = publisher.publish(List.of());
            context.stop();
            context.start();
            stored.complete(true);
            assertThat(overlapping).isCompletedExceptionally();
            assertThat(publisher.publish(List.of())).isCompleted();
        }
    }
}
