package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupRestore;
import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftListener;
import dev.coracle.Shards;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;

@Timeout(120)
@Tag("slow")
@Tag("jdk")
class RaftHostAutoConfigurationTest {
    private static final GroupType<Long, Long, Sum> CARTS =
            GroupType.of("carts", group -> new Sum(), Codec.int64(), Codec.int64());

    private static final String[] HOST = {
        "coracle.host.enabled=true",
        "coracle.raft-address=127.0.0.1:0",
        "coracle.in-memory=true",
        "coracle.segment-bytes=4MB",
        "coracle.tick-interval=20ms",
        "coracle.request-timeout=30s"
    };

    private final ApplicationContextRunner host = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    RaftAutoConfiguration.class, RaftHostAutoConfiguration.class, StoreAutoConfiguration.class))
            .withPropertyValues(HOST);

    private ApplicationContextRunner durable(Path folder) {
        return host.withUserConfiguration(RaftAutoConfigurationTest.SumMachine.class)
                .withPropertyValues(
                        "coracle.raft-address=127.0.0.1:" + Ports.free(),
                        "coracle.in-memory=false",
                        "coracle.data-directory=" + folder);
    }

    @Test
    void theMachineTheTypesAndTheStoreShareOneHostAndItsDirectory(@TempDir Path folder) {
        CompletableFuture<Long> led = new CompletableFuture<>();
        ApplicationContextRunner all = durable(folder)
                .withBean(GroupType.class, () -> CARTS)
                .withBean(RaftHostCustomizer.class, () -> builder -> builder.group("orders", CARTS))
                .withBean(RaftListener.class, () -> new RaftListener() {
                    @Override
                    public void onLeadershipGained(long term) {
                        led.complete(term);
                    }
                })
                .withBean(StoreAutoConfigurationTest.Farewell.class)
                .withPropertyValues("coracle.host.shards.carts=2", "coracle.store.request-timeout=30s");
        for (long start : new long[] {1, 2}) {
            all.run(context -> {
                RaftHost started = context.getBean(RaftHost.class);
                assertThat(started.status().groups())
                        .extracting(GroupStatus::name)
                        .containsExactlyInAnyOrder("application", "store", "carts/0", "carts/1", "orders");
                assertThat(context.getBean(RaftAutoConfigurationTest.Caller.class)
                                .add(1))
                        .isEqualTo(start);
                assertThat(started.shards("carts", CARTS)
                                .of("alice")
                                .propose(1L)
                                .join())
                        .isEqualTo(start);
                assertThat(context.getBean(Store.class).counter("farewells").add(0))
                        .isEqualTo(start - 1);
                assertThat(led).succeedsWithin(30, TimeUnit.SECONDS);
            });
        }
    }

    /** Spring's shutdown hook looks at the starting thread once, and interrupts it only in the state WAITING. */
    @Test
    void aStartThatWaitsForOtherHostsCanBeEndedAsTheShutdownHookDoes(@TempDir Path folder) throws Exception {
        String own = Ports.address();
        ApplicationContextRunner first = durable(folder)
                .withPropertyValues(
                        "coracle.raft-address=" + own,
                        "coracle.members.1=" + own,
                        "coracle.members.2=127.0.0.1:" + Ports.free(),
                        "coracle.members.3=127.0.0.1:" + Ports.free());
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        Thread starting = new Thread(() -> first.run(context -> failure.complete(context.getStartupFailure())));
        starting.start();
        try {
            ThreadInfo seen;
            do {
                assertThat(failure).isNotDone();
                seen = ManagementFactory.getThreadMXBean().getThreadInfo(starting.getId(), 20);
            } while (seen == null || !waitsForTheReplica(seen));
            assertThat(seen.getThreadState()).isEqualTo(Thread.State.WAITING);
        } finally {
            starting.interrupt();
        }

        assertThat(failure.get()).hasRootCauseInstanceOf(InterruptedException.class);
        starting.join();
    }

    /** Whether a thread is blocked in {@code awaitReplica} itself, and not in one of its polls. */
    private static boolean waitsForTheReplica(ThreadInfo thread) {
        return thread.getThreadState().name().endsWith("WAITING")
                && Arrays.stream(thread.getStackTrace())
                        .filter(frame -> frame.getClassName().startsWith("dev.coracle"))
                        .limit(1)
                        .anyMatch(frame -> frame.getMethodName().equals("awaitReplica"));
    }

    @Test
    void aReplicaThatDoesNotStartIsDroppedOnRequest(@TempDir Path folder) {
        durable(folder.resolve("1")).run(first -> {
            String join = "coracle.join=" + first.getBean(RaftHost.class).raftAddress();
            durable(folder.resolve("2"))
                    .withPropertyValues(join)
                    .run(second -> damageAndRepair(folder.resolve("3"), join));
        });
    }

    private void damageAndRepair(Path folder, String join) {
        ApplicationContextRunner third = durable(folder).withPropertyValues(join);
        third.run(context -> {
            context.getBean(RaftAutoConfigurationTest.Caller.class).add(5);
            context.getBean(Raft.class).snapshot().join();
        });
        ApplicationContextRunner damaged = third.withBean(BeanPostProcessor.class, () -> new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                return bean instanceof Sum
                        ? new Sum() {
                            @Override
                            public void restore(InputStream in) throws IOException {
                                throw new IOException("the snapshot is damaged");
                            }
                        }
                        : bean;
            }
        });

        damaged.run(context ->
                assertThat(description(context.getStartupFailure())).contains("once with coracle.host.repair=true"));
        damaged.withPropertyValues("coracle.host.repair=true")
                .run(context ->
                        assertThat(description(context.getStartupFailure())).contains("has been dropped"));
        third.run(context -> assertThat(
                        context.getBean(RaftAutoConfigurationTest.Caller.class).add(1))
                .isEqualTo(6));
    }

    @Test
    void aRestoreOfTheMachineAsksForARestart(@TempDir Path folder) {
        CompletableFuture<Object> broken = new CompletableFuture<>();
        ApplicationContextRunner application =
                durable(folder).withConfiguration(AutoConfigurations.of(HostActuatorAutoConfiguration.class));
        application.run(context -> {
            context.addApplicationListener(event -> {
                if (event instanceof AvailabilityChangeEvent<?> change && change.getState() == LivenessState.BROKEN) {
                    broken.complete(change);
                }
            });
            RaftHost started = context.getBean(RaftHost.class);
            context.getBean(RaftAutoConfigurationTest.Caller.class).add(5);
            ByteArrayOutputStream backup = new ByteArrayOutputStream();
            started.backup(backup);
            context.getBean(RaftAutoConfigurationTest.Caller.class).add(100);

            try (HostClient client = HostClient.builder()
                    .addresses(started.raftAddress())
                    .requestTimeout(Duration.ofSeconds(30))
                    .open()) {
                assertThatThrownBy(() ->
                                client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup.toByteArray()))
                                        .replacing()))
                        .hasMessageContainingAll("has taken effect", "restart the application");
            }
            assertThat(broken).succeedsWithin(30, TimeUnit.SECONDS);
        });
        application.run(context -> assertThat(
                        context.getBean(RaftAutoConfigurationTest.Caller.class).add(1))
                .isEqualTo(6));
    }

    @Test
    void aStoreWithAnAddressStaysAClusterOfItsOwn() {
        host.withPropertyValues(StoreAutoConfigurationTest.MEMBER).run(context -> {
            assertThat(context).doesNotHaveBean(Raft.class);
            assertThat(context.getBean(RaftHost.class).status().groups()).isEmpty();
            assertThat(context.getBean(Store.class).counter("a").add(1)).isEqualTo(1);
        });
    }

    @Test
    void theDirectoryOfASingleMemberIsRefused(@TempDir Path folder) {
        ApplicationContextRunner hosted = durable(folder);
        hosted.withPropertyValues("coracle.host.enabled=false")
                .run(context -> assertThat(context).hasSingleBean(Raft.class).doesNotHaveBean(RaftHost.class));
        hosted.run(context -> assertThat(description(context.getStartupFailure()))
                .startsWith("the Raft host failed to start: ")
                .contains(folder.toString(), "single member"));
    }

    @Test
    void aStoppedReplicaIsAWarningAndTheProbesFollowTheHost() {
        new WebApplicationContextRunner()
                .withUserConfiguration(RaftAutoConfigurationTest.SumMachine.class, ActuatorTest.Application.class)
                .withPropertyValues(HOST)
                .withPropertyValues(
                        "coracle.store.enabled=true",
                        "management.endpoints.web.exposure.include=health,coracle",
                        "management.endpoint.health.probes.enabled=true",
                        "management.endpoint.health.show-details=always")
                .run(context -> {
                    MockMvc web = MockMvcBuilders.webAppContextSetup(context).build();
                    RaftHost started = context.getBean(RaftHost.class);
                    Raft<Long, Long, Sum> raft = context.getBean(RaftAutoConfigurationTest.Caller.class)
                            .raft();
                    raft.propose(1L).join();
                    var unused = raft.propose(Long.MAX_VALUE);
                    raft.stopped().join();
                    assertThatThrownBy(started.restart("application")::join)
                            .hasMessageContaining("restart the application");

                    AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    assertThat(ActuatorTest.get(web, "/health/liveness").getStatus())
                            .isEqualTo(200);
                    assertThat(ActuatorTest.get(web, "/health/readiness").getStatus())
                            .isEqualTo(200);
                    assertThat(ActuatorTest.get(web, "/health/coracle").getContentAsString())
                            .contains("UP", "on this host has stopped: its state machine");
                    assertThat(ActuatorTest.get(web, "/coracle/cluster.json").getContentAsString())
                            .contains("\"stopped\":1");
                    assertThat(ActuatorTest.get(web, "/coracle/groups/application")
                                    .getContentAsString())
                            .contains("\"state\":\"stopped\"");
                    assertThat(ActuatorTest.get(web, "/coracle/store/cluster.json")
                                    .getContentAsString())
                            .contains("\"stopped\":1");
                    SimpleMeterRegistry registry = new SimpleMeterRegistry();
                    context.getBean(RaftMetrics.class).bindTo(registry);
                    assertThat(registry.get("coracle.groups.stopped").gauges())
                            .extracting(Gauge::value)
                            .containsExactlyInAnyOrder(0.0, 1.0);

                    started.awaitLeaders(Duration.ofSeconds(30)).join();
                    for (int start = 0; start < 2; start++) {
                        started.restart(Store.GROUP).join();
                        assertThat(context.getBean(Store.class).counter("a").add(1))
                                .isEqualTo(start + 1);
                        assertThat(ActuatorTest.get(web, "/coracle/store/cluster.json")
                                        .getStatus())
                                .isEqualTo(200);
                        started.replica(Store.GROUP, Store.TYPE).orElseThrow().close();
                    }

                    started.close();
                    assertThat(ActuatorTest.get(web, "/health/readiness").getStatus())
                            .isEqualTo(503);
                });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            learner=true           | coracle.learner: true must not be given with coracle.host.enabled
            dialect=raft-rs        | coracle.dialect: RAFT_RS must not be given with
            election-ticks=0       | coracle.election-ticks: 0
            remove-lost-after=10ms | coracle.remove-lost-after: PT0.01S
            remove-lost-after=3600 | coracle.remove-lost-after: 3600 must have a unit
            rollback-window=9999d  | coracle.rollback-window: PT239976H must be from zero
            attributes.aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa=x | coracle.attributes: "a
            minimum-members=3      | coracle.minimum-members: 3
            host.shards.cart=2     | coracle.host.shards.cart: 2 must name the type of a GroupType bean, which is one of [carts]
            host.shards.carts=0    | coracle.host.shards.carts: 0 must be at least 1
            store.data-directory=a | coracle.store.data-directory: must not be given for a store on the host
            jion=a                 | see coracle.join
            """)
    void wrongPropertiesAreNamed(String property, String error) {
        host.withBean(GroupType.class, () -> CARTS)
                .withPropertyValues("coracle." + property)
                .run(context ->
                        assertThat(description(context.getStartupFailure())).contains(error));
    }

    @Test
    void aCustomizerOfAMemberIsNotIgnored() {
        host.withBean(Sum.class)
                .withBean("checks", RaftCustomizer.class, () -> builder -> {})
                .run(context -> assertThat(description(context.getStartupFailure()))
                        .contains("the bean checks is a RaftCustomizer", "use a RaftHostCustomizer"));
    }

    private static String description(Throwable failure) {
        return new StartFailureAnalyzer().analyze(failure).getDescription();
    }

    @Test
    void aMachineIsAddedOnePodAtATime(@TempDir Path folder) throws Exception {
        List<String> members =
                IntStream.rangeClosed(1, 3).mapToObj(id -> Ports.address()).toList();
        AnnotationConfigApplicationContext[] pods = new AnnotationConfigApplicationContext[3];
        try {
            for (int pod = 0; pod < 3; pod++) {
                pods[pod] = startPod(folder, members, pod, false);
            }
            for (AnnotationConfigApplicationContext pod : pods) {
                awaitReady(pod);
            }
            for (int pod = 0; pod < 3; pod++) {
                pods[pod].close();
                pods[pod] = startPod(folder, members, pod, true);
                awaitReady(pods[pod]);
            }
            @SuppressWarnings("unchecked")
            Raft<Long, Long, Sum> first = pods[0].getBean(Raft.class);
            assertThat(first.openSession()
                            .thenCompose(session -> session.propose(1L))
                            .join())
                    .isEqualTo(1);
        } finally {
            Stream.of(pods).filter(Objects::nonNull).forEach(AnnotationConfigApplicationContext::close);
        }
    }

    private static AnnotationConfigApplicationContext startPod(
            Path folder, List<String> members, int pod, boolean withMachine) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        TestPropertyValues.of(HOST)
                .and(
                        "coracle.raft-address=" + members.get(pod),
                        "coracle.in-memory=false",
                        "coracle.data-directory=" + folder.resolve("pod" + pod))
                .and(
                        "coracle.members.1=" + members.get(0),
                        "coracle.members.2=" + members.get(1),
                        "coracle.members.3=" + members.get(2))
                .applyTo(context);
        context.registerBean(GroupType.class, () -> CARTS);
        if (withMachine) {
            context.register(RaftAutoConfigurationTest.SumMachine.class);
        }
        context.register(RaftHostAutoConfiguration.class, RaftAutoConfiguration.class);
        context.refresh();
        return context;
    }

    private static void awaitReady(AnnotationConfigApplicationContext pod) {
        Await.until(() -> MemberHealth.of(pod.getBean(RaftHost.class)).isUp());
    }

    @Test
    void shardsWithoutAHostAreRefused() {
        ApplicationContextRunner shards = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(HostCheckAutoConfiguration.class))
                .withBean(GroupType.class, () -> CARTS)
                .withPropertyValues("coracle.host.shards.carts=2");
        shards.run(context ->
                assertThat(context).getFailure().hasStackTraceContaining("set coracle.host.enabled to true"));
        shards.withPropertyValues("coracle.host.enabled=false")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aTypeWithReplicasRunsInTheHostsZone() {
        ApplicationContextRunner placed = host.withBean(GroupType.class, () -> CARTS.replicas(3));
        placed.withPropertyValues("coracle.host.zone=eu-1a", "coracle.host.leader-zone=eu-1a")
                .run(context -> {
                    RaftHost started = context.getBean(RaftHost.class);
                    assertThat(started.client("carts", CARTS).propose(1L).join())
                            .isEqualTo(1);
                    assertThat(started.placement().join().hosts().get(0).zone()).isEqualTo("eu-1a");
                });
        placed.withPropertyValues("coracle.host.leader-zone=eu 1")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("coracle.host.leader-zone: \"eu 1\" must have"));
    }

    @Test
    void aCreatedTypeDeclaresNoGroup() {
        ApplicationContextRunner typed = host.withBean(GroupType.class, () -> CARTS);
        typed.withPropertyValues("coracle.host.created-types[0]=carts").run(context -> {
            RaftHost started = context.getBean(RaftHost.class);
            assertThat(started.groups()).doesNotContainKey("carts");
            started.create("t", CARTS).join();
            assertThat(started.client("t", CARTS).propose(1L).join()).isEqualTo(1);
        });
        typed.withPropertyValues("coracle.host.created-types=cart")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("created-types: cart must name the type"));
    }

    @Configuration(proxyBeanMethods = false)
    static class Sets {
        @Bean
        GroupType<Long, Long, Sum> carts() {
            return CARTS;
        }

        @Bean
        GroupType<String, Long, ?> reminders() {
            return GroupType.of("reminders", group -> new AddsNoEffectsTest.Reminder(), Codec.utf8(), Codec.int64());
        }
    }

    record SetUser(Shards<Long, Long> first, Shards<String, Long> second) {}

    @Test
    void eachSetOfShardsIsABean() {
        host.withUserConfiguration(Sets.class)
                .withBean(SetUser.class)
                .withPropertyValues("coracle.host.shards.carts=2", "coracle.host.shards.reminders=1")
                .run(context -> {
                    SetUser user = context.getBean(SetUser.class);
                    assertThat(user.first()).isSameAs(context.getBean("cartsShards"));
                    assertThat(user.first().of("ann").propose(5L).join()).isEqualTo(5);
                    assertThat(user.second().groupName(0)).isEqualTo("reminders/0");
                });
    }
}
