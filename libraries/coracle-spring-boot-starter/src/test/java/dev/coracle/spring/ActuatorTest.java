package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Raft;
import dev.coracle.StopReason;
import dev.coracle.store.Hold;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpHeaders;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.MvcResult;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;

@Tag("slow")
@Tag("jdk")
class ActuatorTest {
    private static final String READINESS = "management.endpoint.health.group.readiness.include";

    private final WebApplicationContextRunner member = new WebApplicationContextRunner()
            .withUserConfiguration(RaftAutoConfigurationTest.SumMachine.class)
            .withPropertyValues(
                    "coracle.raft-address=127.0.0.1:0", "coracle.in-memory=true", "coracle.request-timeout=30s");
    private final WebApplicationContextRunner starterOnly = member.withConfiguration(
            AutoConfigurations.of(RaftAutoConfiguration.class, RaftActuatorAutoConfiguration.class));

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    @Test
    void thePageAndTheProbesFollowTheMember() {
        member.withUserConfiguration(Application.class)
                .withPropertyValues(
                        "management.endpoint.health.probes.enabled=true",
                        "management.endpoint.health.show-details=always",
                        "management.endpoints.web.exposure.include=health,coracle",
                        "management.endpoint.coracle.access=UNRESTRICTED")
                .run(context -> {
                    MockMvc web = MockMvcBuilders.webAppContextSetup(context).build();
                    Raft<Long, Long, Sum> raft = context.getBean(RaftAutoConfigurationTest.Caller.class)
                            .raft();
                    raft.propose(1L).join();
                    Await.untilAsserted(() -> assertThat(context.getBean(MeterRegistry.class)
                                    .find("coracle.request")
                                    .tags("coracle.kind", "command", "coracle.outcome", "OK")
                                    .timers())
                            .singleElement()
                            .satisfies(timer -> assertThat(timer.count()).isEqualTo(1)));
                    assertServesThePage(web);

                    AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    assertThat(get(web, "/health/liveness").getStatus()).isEqualTo(200);
                    assertThat(get(web, "/health/readiness").getContentAsString())
                            .isEqualTo("{\"status\":\"UP\"}");

                    CompletableFuture<Object> published = new CompletableFuture<>();
                    context.addApplicationListener(event -> {
                        if (event instanceof AvailabilityChangeEvent<?> change) {
                            published.complete(change.getState());
                        }
                    });
                    var unused = raft.propose(Long.MAX_VALUE);
                    assertThat(published).succeedsWithin(30, TimeUnit.SECONDS).isEqualTo(LivenessState.BROKEN);
                    assertThat(get(web, "/health/readiness").getStatus()).isEqualTo(503);
                    // As at the end of a start during which the member failed.
                    AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
                    assertThat(get(web, "/health/liveness").getStatus()).isEqualTo(503);
                });
    }

    @Test
    void aStoreBesideTheStateMachineHasItsOwnHealthMetricsAndPage() {
        member.withUserConfiguration(Application.class)
                .withPropertyValues(StoreAutoConfigurationTest.MEMBER)
                .withPropertyValues(
                        "coracle.tick-interval=20ms",
                        "management.endpoint.health.probes.enabled=true",
                        "management.endpoints.web.exposure.include=*")
                .run(context -> {
                    MockMvc web = MockMvcBuilders.webAppContextSetup(context).build();
                    Store store = context.getBean(Store.class);
                    assertThat(context.getBean(RaftAutoConfigurationTest.Caller.class)
                                    .add(1))
                            .isEqualTo(1);
                    assertThat(store.counter("a").add(2)).isEqualTo(2);
                    // A batch is timed after its answers, so only the first one is sure to be counted.
                    assertThat(store.counter("a").add(3)).isEqualTo(5);

                    MeterRegistry registry = context.getBean(MeterRegistry.class);
                    assertThat(registry.get("coracle.store.keys").gauge().value())
                            .isEqualTo(1);
                    assertThat(registry.get("etcd.server.is.leader").gauges())
                            .extracting(gauge -> gauge.getId().getTag("raft.group"))
                            .containsExactlyInAnyOrder("application", "store");
                    assertThat(registry.get("coracle.apply.duration")
                                    .tag("raft.group", "store")
                                    .timer()
                                    .count())
                            .isPositive();

                    assertThat(get(web, "/coracle/cluster.json").getContentAsString())
                            .contains("\"store\":null");
                    assertShowsTheStore(web, "/coracle/store", store, 403);

                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    assertThat(context.getEnvironment().getProperty(READINESS))
                            .isEqualTo("readinessState,coracle,coracleStore");
                    assertThat(get(web, "/health/readiness").getStatus()).isEqualTo(200);
                    store.close();
                    assertThat(get(web, "/health/readiness").getStatus()).isEqualTo(503);
                });
    }

    @Test
    void aStoreAloneHasThePage() {
        new WebApplicationContextRunner()
                .withUserConfiguration(Application.class)
                .withPropertyValues(StoreAutoConfigurationTest.MEMBER)
                .withPropertyValues(
                        "management.endpoints.web.exposure.include=coracle",
                        "management.endpoint.coracle.access=UNRESTRICTED")
                .run(context -> {
                    MockMvc web = MockMvcBuilders.webAppContextSetup(context).build();
                    assertShowsTheStore(web, "/coracle", context.getBean(Store.class), 200);
                    assertShowsTheStore(web, "/coracle/store", context.getBean(Store.class), 200);
                });
    }

    private static void assertShowsTheStore(MockMvc web, String page, Store store, int statusOfFreeing)
            throws Exception {
        Hold hold = store.lock("job").acquire();
        assertThat(get(web, page).getContentType()).startsWith("text/html");
        assertThat(get(web, page + "/cluster.json").getContentAsString()).contains("\"limitBytes\"");
        assertThat(get(web, page + "/locks.json").getContentAsString()).contains("\"job\"");
        assertThat(get(web, page + "/locks/list/~").getContentAsString()).contains("\"job\"");
        String free = page + "/locks/free/am9i~" + hold.token();
        assertThat(answer(web, "POST", free, "http://other.example").getStatus())
                .isEqualTo(403);
        assertThat(answer(web, "POST", free, "http://localhost").getStatus()).isEqualTo(statusOfFreeing);
    }

    @Test
    void aMockedMemberLeavesLivenessAlone() {
        List<Object> events = new ArrayList<>();
        LivenessReporter reporter = new LivenessReporter(null, false, events::add);
        reporter.afterSingletonsInstantiated();
        reporter.onApplicationEvent(new AvailabilityChangeEvent<>(this, LivenessState.CORRECT));
        assertThat(events).isEmpty();
    }

    @Test
    void aRemovedMemberBreaksLivenessOnlyIfItsRestartJoinsAgain() {
        var removed =
                CompletableFuture.completedFuture(new StopReason(StopReason.Kind.REMOVED, "it was removed", null));
        List<Object> events = new ArrayList<>();
        new LivenessReporter(removed, false, events::add).afterSingletonsInstantiated();
        assertThat(events).isEmpty();
        new LivenessReporter(removed, true, events::add).afterSingletonsInstantiated();
        assertThat(events).hasSize(1);
        var cutOff = CompletableFuture.completedFuture(new StopReason(StopReason.Kind.REMOVED, "cut off", null, true));
        new LivenessReporter(cutOff, false, events::add).afterSingletonsInstantiated();
        assertThat(events).hasSize(2);
    }

    private static void assertServesThePage(MockMvc web) throws Exception {
        assertThat(get(web, "/coracle").getContentType()).startsWith("text/html");
        assertThat(get(web, "/coracle/cluster.json").getContentAsString()).contains("\"self\":\"1\"");
        String snapshot = "/coracle/cluster/1/snapshot";
        assertThat(answer(web, "POST", snapshot, "http://other.example").getStatus())
                .isEqualTo(403);
        assertThat(answer(web, "POST", snapshot, "http://localhost").getStatus())
                .isEqualTo(200);
    }

    @Test
    void thePageIsHiddenByDefaultAndReadOnlyWhenExposed() {
        starterOnly.run(context -> assertThat(context).doesNotHaveBean(StatusEndpoint.class));
        starterOnly
                .withPropertyValues("management.endpoints.web.exposure.include=*")
                .run(context -> assertThat(context.getBean(StatusEndpoint.class)
                                .act(
                                        Map.of("subject", "cluster", "first", "1", "second", "snapshot"),
                                        new HttpHeaders())
                                .join()
                                .getStatusCode()
                                .value())
                        .isEqualTo(403));
    }

    @Test
    void readinessIsLeftAloneIfTheApplicationConfiguresItOrLacksAnIndicator() {
        WebApplicationContextRunner probed = starterOnly.withBean("readinessStateHealthIndicator", Object.class);
        for (WebApplicationContextRunner runner : List.of(
                starterOnly,
                probed.withPropertyValues("management.health.coracle.enabled=false"),
                probed.withPropertyValues(READINESS + "[0]=db"))) {
            runner.run(context ->
                    assertThat(context.getEnvironment().getProperty(READINESS)).isNull());
        }
    }

    static MockHttpServletResponse get(MockMvc web, String path) throws Exception {
        return answer(web, "GET", path, "http://localhost");
    }

    private static MockHttpServletResponse answer(MockMvc web, String method, String path, String origin)
            throws Exception {
        MvcResult result = web.perform(servlets -> {
                    MockHttpServletRequest request = new MockHttpServletRequest(servlets, method, "/actuator" + path);
                    request.setAsyncSupported(true);
                    request.addHeader("Host", "localhost");
                    request.addHeader("Origin", origin);
                    return request;
                })
                .andReturn();
        if (result.getRequest().isAsyncStarted()) {
            result = web.perform(MockMvcRequestBuilders.asyncDispatch(result)).andReturn();
        }
        return result.getResponse();
    }
}
