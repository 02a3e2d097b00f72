package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.Task;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.testsupport.Await;
import io.micrometer.common.KeyValue;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactoryBean;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.context.event.ContextClosedEvent;

/** Uses a context's beans as the services and task handlers of entities on a real host. */
@Timeout(120)
@Tag("slow")
class EntityServiceBeanProviderTest {
    private static final Task<String, String> SEND = Task.of("send", String.class);
    private static final EntityType<String> NOTES =
            EntityType.of("notes", String.class, Request.class).task(SEND);

    interface Plain extends Supplier<String> {}

    interface Preferred extends Supplier<String> {}

    public interface Proxied extends Supplier<String> {}

    interface Late extends Supplier<String> {}

    interface OnDemand extends Supplier<String> {}

    interface Prototype extends Supplier<String> {}

    interface Ambiguous extends Supplier<String> {}

    interface Missing extends Supplier<String> {}

    sealed interface Request {}

    record Write(String text) implements Request, Command<String, Void> {
        @Override
        public Void run(Entity<String> note) {
            note.set(text);
            return null;
        }
    }

    /** Stores and returns the value of the service with the given class name. */
    record Use(String service) implements Request, Command<String, String> {
        @Override
        public String run(Entity<String> note) {
            note.set(new Ask(service).run(note));
            return note.state();
        }
    }

    record Ask(String service) implements Request, Query<String, String> {
        @Override
        public String run(EntityView<String> note) {
            try {
                return (String) ((Supplier<?>) note.service(Class.forName(service))).get();
            } catch (ClassNotFoundException e) {
                throw new IllegalArgumentException(e);
            }
        }
    }

    /** Schedules a timer that uses a service, and then a timer that needs none. */
    record UseLater(String service) implements Request, Command<String, Void> {
        @Override
        public Void run(Entity<String> note) {
            note.set("scheduled");
            note.schedule("use", note.now(), new Use(service));
            note.schedule("write", note.now().plusMillis(1), new Write("second timer"));
            return null;
        }
    }

    record Send(String text) implements Request, Command<String, Void> {
        @Override
        public Void run(Entity<String> note) {
            note.set("sending");
            note.start("mail", SEND, text);
            return null;
        }
    }

    static class Type {
        @Bean
        EntityType<String> notes() {
            return NOTES;
        }
    }

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    RaftHostAutoConfiguration.class,
                    EntitiesAutoConfiguration.class,
                    RequestObservationAutoConfiguration.class))
            .withUserConfiguration(Type.class);
    private final ApplicationContextRunner host = application.withPropertyValues(
            "coracle.host.enabled=true",
            "coracle.raft-address=127.0.0.1:0",
            "coracle.in-memory=true",
            "coracle.segment-bytes=4MB",
            "coracle.tick-interval=20ms",
            "coracle.request-timeout=60s",
            "coracle.host.entity-shards.notes=1");

    @SuppressWarnings("unchecked") // There is only one entity type.
    private static Entities<String> notes(ApplicationContext context) {
        return context.getBean(Entities.class);
    }

    private static String use(Entities<String> notes, Class<?> service) {
        return notes.of("user").call(new Use(service.getName())).join();
    }

    private static void awaitState(Entities<String> notes, String key, String state) {
        Await.untilAsserted(() -> assertThat(notes.of(key).find().join()).contains(state));
    }

    static class Services {
        final AtomicBoolean isBroken = new AtomicBoolean(true);
        final AtomicInteger prototypes = new AtomicInteger();
        CompletableFuture<String> earlyCall;
        CompletableFuture<String> earlyQuery;

        @Bean
        Plain plain(Entities<String> notes) {
            return () -> "plain";
        }

        @Bean
        Preferred secondary() {
            return () -> "secondary";
        }

        @Bean
        @Primary
        Preferred primary() {
            return () -> "primary";
        }

        @Bean
        ProxyFactoryBean proxied() {
            ProxyFactoryBean factory = new ProxyFactoryBean();
            factory.setInterfaces(Proxied.class);
            factory.setTarget((Proxied) () -> "target");
            factory.addAdvice((MethodInterceptor) call -> "advised " + call.proceed());
            return factory;
        }

        /** Runs in the same phase of the startup as a {@code PostConstruct} method. */
        @Bean
        @DependsOn({"plain", "primary", "proxied"})
        InitializingBean initializer(Entities<String> notes, RaftHost host) {
            return () -> {
                earlyCall = notes.of("call").call(new Use(Late.class.getName()));
                earlyQuery = notes.of("call").query(new Ask(Late.class.getName()));
                notes.of("timer").call(new UseLater(Late.class.getName())).join();
                awaitState(notes, "timer", "second timer");

                assertThat(use(notes, Plain.class)).isEqualTo("plain");
                assertThat(use(notes, Preferred.class)).isEqualTo("primary");
                assertThat(use(notes, Proxied.class)).isEqualTo("advised target");
                assertThat(List.of(earlyCall, earlyQuery)).noneMatch(CompletableFuture::isDone);
                assertThat(host.replicas().get("notes/0").effectsStatus().parked())
                        .isZero();
            };
        }

        @Bean
        @DependsOn("initializer")
        Late late() {
            return () -> "late";
        }

        @Bean
        @Lazy
        OnDemand onDemand(Entities<String> notes) {
            if (isBroken.get()) {
                throw new IllegalStateException("the database is down");
            }
            String value = "lazy " + use(notes, Plain.class);
            return () -> value;
        }

        @Bean
        @Scope("prototype")
        Prototype prototype() {
            String value = "instance " + prototypes.incrementAndGet();
            return () -> value;
        }

        @Bean
        Ambiguous left() {
            return () -> "left";
        }

        @Bean
        Ambiguous right() {
            return () -> "right";
        }
    }

    @Test
    void beansAreServicesAndOnlyWorkThatAsksForAnUnfinishedBeanWaits() {
        host.withUserConfiguration(Services.class).run(context -> {
            Entities<String> notes = notes(context);
            Services services = context.getBean(Services.class);
            assertThat(services.earlyCall.join()).isEqualTo("late");
            assertThat(services.earlyQuery.join()).isEqualTo("late");
            awaitState(notes, "timer", "late");

            assertThatThrownBy(() -> use(notes, OnDemand.class)).hasMessageContaining("onDemand");
            services.isBroken.set(false);
            assertThat(use(notes, OnDemand.class)).isEqualTo("lazy plain");
            assertThat(use(notes, Prototype.class)).isNotEqualTo(use(notes, Prototype.class));
            assertThatThrownBy(() -> use(notes, Ambiguous.class)).hasMessageContaining("left,right");
            assertThatThrownBy(() -> use(notes, Missing.class))
                    .hasMessageContainingAll("the leader has no " + Missing.class.getName(), "declare it as a bean");
        });
    }

    @Test
    void eachContextHasItsOwnServicesAndACustomizerOverridesABean() {
        var first = host.withBean(Plain.class, () -> () -> "first").withBean(Late.class, () -> () -> "bean");
        var second = host.withBean(Plain.class, () -> () -> "second")
                .withBean(Late.class, () -> () -> "bean")
                .withBean(
                        RaftHostCustomizer.class,
                        () -> builder -> EntityHost.of(builder).service(Late.class, () -> "customized"));
        first.run(one -> second.run(two -> {
            assertThat(use(notes(one), Plain.class)).isEqualTo("first");
            assertThat(use(notes(two), Plain.class)).isEqualTo("second");
            assertThat(use(notes(one), Late.class)).isEqualTo("bean");
            assertThat(use(notes(two), Late.class)).isEqualTo("customized");
        }));
    }

    static class Handler {
        final Queue<String> sent = new ConcurrentLinkedQueue<>();

        @Bean
        TaskHandlerBean<String, String> sender(Entities<String> notes) {
            return TaskHandlerBean.of(SEND, (text, attempt) -> {
                sent.add(text);
                return new Write(text + " after "
                        + notes.of(attempt.entityKey()).find().join().orElseThrow());
            });
        }
    }

    @Test
    void aHandlerRunsWithLazyInitializationButNotAfterTheContextBeginsToClose() {
        host.withUserConfiguration(Handler.class)
                .withBean(Plain.class, () -> () -> "plain")
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> {
                    Entities<String> notes = notes(context);
                    Handler handler = context.getBean(Handler.class);
                    RaftHost raftHost = context.getBean(RaftHost.class);
                    notes.of("a").call(new Send("hello")).join();
                    awaitState(notes, "a", "hello after sending");
                    assertThat(use(notes, Plain.class)).isEqualTo("plain");

                    // Spring only logs a failure in a shutdown listener, so check the listener's result afterward.
                    CompletableFuture<Long> pendingTasks = new CompletableFuture<>();
                    context.addApplicationListener(new ApplicationListener<ContextClosedEvent>() {
                        @Override
                        public void onApplicationEvent(ContextClosedEvent event) {
                            notes.of("b").call(new Send("too late")).join();
                            // Each call makes the shard look for tasks to start.
                            for (int call = 0; call < 20; call++) {
                                use(notes, Plain.class);
                            }
                            pendingTasks.complete(raftHost.replicas()
                                    .get("notes/0")
                                    .effectsStatus()
                                    .tasks());
                        }
                    });
                    context.close();
                    assertThat(pendingTasks).isCompletedWithValue(1L);
                    assertThat(handler.sent).containsExactly("hello");
                });
    }

    static class ClosingServices {
        /** Is destroyed after the services, and before the host. */
        @Bean
        DisposableBean observer(Entities<String> notes, EntityHost.Container container, Results results) {
            return () -> {
                Stream.of(Plain.class, Late.class, Preferred.class)
                        .forEach(type -> results.values.add(container.isReady(type)));
                results.values.add(use(notes, Preferred.class));
            };
        }

        @Bean
        AutoCloseable pool() {
            return () -> {};
        }

        @Bean
        @DependsOn("pool")
        Plain usedBefore() {
            return () -> "plain";
        }

        @Bean
        @DependsOn("pool")
        Late neverUsed() {
            return () -> "late";
        }

        @Bean
        Preferred withNothingToClose() {
            return () -> "usable";
        }

        @Bean
        InitializingBean last(Entities<String> notes, Results results) {
            return () -> {
                use(notes, Plain.class);
                if (results.failsRefresh) {
                    throw new IllegalStateException("the database is down");
                }
            };
        }
    }

    record Results(boolean failsRefresh, List<Object> values) {}

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommandNeverGetsADestroyedBean(boolean failsRefresh) {
        Results results = new Results(failsRefresh, new ArrayList<>());
        host.withUserConfiguration(ClosingServices.class)
                .withBean(Results.class, () -> results)
                .run(context -> assertThat(context.getStartupFailure() != null).isEqualTo(failsRefresh));
        assertThat(results.values).containsExactly(false, false, true, "usable");
    }

    @Test
    void aTypeThatOnlyACustomizerDeclaresGetsBeans() {
        new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(RaftHostAutoConfiguration.class, EntitiesAutoConfiguration.class))
                .withPropertyValues(
                        "coracle.host.enabled=true",
                        "coracle.raft-address=127.0.0.1:0",
                        "coracle.in-memory=true",
                        "coracle.segment-bytes=4MB",
                        "coracle.request-timeout=60s")
                .withBean(RaftHostCustomizer.class, () -> builder -> NOTES.addTo(builder, 1))
                .withBean(Plain.class, () -> () -> "plain")
                .run(context -> assertThat(use(Entities.of(context.getBean(RaftHost.class), NOTES), Plain.class))
                        .isEqualTo("plain"));
    }

    @Test
    void twoHandlersForOneTaskTypeFailTheStartup() {
        host.withUserConfiguration(Handler.class)
                .withBean("other", TaskHandlerBean.class, () -> TaskHandlerBean.of(SEND, (text, attempt) -> null))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("is not the only one for the task \"send\""));
    }

    private static RaftHostBuilder ownBuilder(Path directory) {
        return NOTES.addTo(RaftHost.builder(), 1)
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(4 << 20)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(Await.TIMEOUT);
    }

    static class OwnHost {
        @Bean
        RaftHost host(Path directory, EntityHost.Container beans) throws Exception {
            RaftHostBuilder builder = ownBuilder(directory);
            EntityHost.of(builder).container(beans);
            return builder.start();
        }
    }

    static class OwnHostWithoutContainer {
        @Bean
        RaftHost host(Path directory) throws Exception {
            return ownBuilder(directory).start();
        }
    }

    @Test
    void anApplicationsOwnHostGetsTheBeansThroughTheContainerBean(@TempDir Path directory) {
        var own = application
                .withBean(Path.class, () -> directory)
                .withBean(Plain.class, () -> () -> "plain")
                .withUserConfiguration(Handler.class);
        try (Warnings warnings = new Warnings()) {
            own.withUserConfiguration(OwnHostWithoutContainer.class)
                    .run(context ->
                            notes(context).of("a").call(new Send("hello")).join());
            own.withUserConfiguration(OwnHost.class).run(context -> {
                assertThat(use(notes(context), Plain.class)).isEqualTo("plain");
                awaitState(notes(context), "a", "hello after sending");
            });
            host.withUserConfiguration(Handler.class)
                    .run(context -> assertThat(context).hasNotFailed());
            assertThat(warnings.lines)
                    .filteredOn(line -> line.startsWith("no host uses the TaskHandlerBeans"))
                    .hasSize(1);
        }
    }

    @Test
    void requestsAndAttemptsHaveSpansAndGaugesCountTheTasks() {
        Queue<String> spans = new ConcurrentLinkedQueue<>();
        ObservationRegistry observations = ObservationRegistry.create();
        observations.observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context span) {
                return true;
            }

            @Override
            public void onStop(Observation.Context span) {
                spans.add(span.getContextualName() + " "
                        + span.getAllKeyValues().stream()
                                .filter(pair -> pair.getKey().matches("coracle.(attempt|class|group|outcome)"))
                                .sorted()
                                .map(KeyValue::getValue)
                                .toList());
            }
        });
        CompletableFuture<Void> providerIsUp = new CompletableFuture<>();
        TaskHandlerBean<String, String> handler = TaskHandlerBean.of(SEND, (text, attempt) -> {
            if (text.equals("flaky") && attempt.number() == 1) {
                throw new IOException("the provider is down");
            }
            providerIsUp.get();
            return new Write(observations.getCurrentObservation().getContext().getName());
        });
        host.withBean(ObservationRegistry.class, () -> observations)
                .withBean(TaskHandlerBean.class, () -> handler)
                .withBean(Plain.class, () -> () -> "plain")
                .run(context -> {
                    Entities<String> notes = notes(context);
                    notes.of("a").call(new Send("flaky")).join();
                    notes.of("b").call(new Send("slow")).join();
                    notes.of("b").query(new Ask(Plain.class.getName())).join();
                    MeterRegistry meters = new SimpleMeterRegistry();
                    new RaftMetrics(context.getBean(RaftHost.class), new MemberObserver()).bindTo(meters);
                    awaitTaskGauges(meters, 2, 1);

                    providerIsUp.complete(null);
                    awaitState(notes, "a", "coracle.task");
                    awaitTaskGauges(meters, 0, 0);
                    Await.untilAsserted(() -> assertThat(spans)
                            .contains(
                                    "coracle command Send [Send, notes/0, OK]",
                                    "coracle query Ask [Ask, notes/0, OK]",
                                    "coracle task send [1, notes/0, APPLICATION]",
                                    "coracle task send [1, notes/0, OK]",
                                    "coracle task send [2, notes/0, OK]"));
                });
    }

    private static void awaitTaskGauges(MeterRegistry meters, double pending, double retrying) {
        Await.untilAsserted(() -> assertThat(List.of("coracle.effects.tasks", "coracle.effects.tasks.retrying"))
                .map(name -> meters.get(name).tag("type", "notes").gauge().value())
                .containsExactly(pending, retrying));
    }
}
