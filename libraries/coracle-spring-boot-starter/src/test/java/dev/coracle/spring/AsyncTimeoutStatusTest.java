package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.DispatcherType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.core.task.AsyncTaskExecutor;
import org.springframework.mock.web.MockAsyncContext;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.MvcResult;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.async.WebAsyncTask;
import org.springframework.web.servlet.config.annotation.EnableWebMvc;
import org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler;

@Tag("slow")
class AsyncTimeoutStatusTest {
    @Configuration(proxyBeanMethods = false)
    @EnableWebMvc
    static class Mvc {}

    /** The handler that {@code spring.mvc.problemdetails.enabled} adds. */
    @ControllerAdvice
    @Order(0)
    static class ProblemDetails extends ResponseEntityExceptionHandler {}

    @RestController
    static class Endless {
        @RequestMapping("/future")
        CompletableFuture<Long> future() {
            return new CompletableFuture<>();
        }

        @RequestMapping("/task")
        WebAsyncTask<Long> task() {
            AsyncTaskExecutor runsNothing = task -> {};
            return new WebAsyncTask<>(1L, runsNothing, () -> 1L);
        }
    }

    @ParameterizedTest(name = "with problem details: {0}")
    @ValueSource(booleans = {false, true})
    void aTimeoutInvitesOnlyAnIdempotentRequestToRetry(boolean hasProblemDetails) {
        WebApplicationContextRunner application = new WebApplicationContextRunner()
                .withPropertyValues("spring.boot.enableautoconfiguration=false")
                .withConfiguration(AutoConfigurations.of(RaftWebAutoConfiguration.class))
                .withUserConfiguration(Mvc.class, Endless.class);
        (hasProblemDetails ? application.withUserConfiguration(ProblemDetails.class) : application).run(context -> {
            MockMvc web = MockMvcBuilders.webAppContextSetup(context).build();
            for (String path : List.of("/future", "/task")) {
                assertThat(statusAfterTimeout(web, "POST", path, "")).isEqualTo(504);
                assertThat(statusAfterTimeout(web, "PATCH", path, " ")).isEqualTo(504);
                assertThat(statusAfterTimeout(web, "POST", path, "order-1")).isEqualTo(504);
                assertThat(statusAfterTimeout(web, "GET", path, "")).isEqualTo(503);
            }
        });
    }

    private static int statusAfterTimeout(MockMvc web, String method, String path, String key) throws Exception {
        MvcResult pending = web.perform(servlets -> {
                    MockHttpServletRequest request = get(path).buildRequest(servlets);
                    request.setMethod(method);
                    request.addHeader("Idempotency-Key", key);
                    return request;
                })
                .andReturn();
        MockAsyncContext async = (MockAsyncContext) pending.getRequest().getAsyncContext();
        for (AsyncListener listener : async.getListeners()) {
            listener.onTimeout(new AsyncEvent(async));
        }
        // MockMvc's asyncDispatch would wait for a task that never ends.
        MockHttpServletRequest dispatched = pending.getRequest();
        dispatched.setDispatcherType(DispatcherType.ASYNC);
        dispatched.setAsyncContext(null);
        dispatched.setAsyncStarted(false);
        return web.perform(servlets -> dispatched).andReturn().getResponse().getStatus();
    }
}
