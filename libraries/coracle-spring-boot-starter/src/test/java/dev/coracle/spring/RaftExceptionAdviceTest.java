package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.asyncDispatch;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.RaftException.Certainty;
import dev.coracle.RaftException.Kind;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.TestEntities;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.MvcResult;
import org.springframework.test.web.servlet.RequestBuilder;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

@Tag("slow")
@Tag("jdk")
class RaftExceptionAdviceTest {
    private Raft<Long, Long, Sum> raft;
    private MockMvc web;

    @BeforeEach
    void start() throws Exception {
        Codec<Long> byLength = Codec.of(number -> new byte[number.intValue()], bytes -> (long) bytes.length);
        raft = Raft.builder((Sum) new BrokenQueries(), byLength, Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .maxEntryBytes(4)
                .commandCheck(number -> {
                    if (number == 0) {
                        throw new CommandRefusedException("a count must not be 0");
                    }
                })
                .start();
        web = MockMvcBuilders.standaloneSetup(new Numbers())
                .setControllerAdvice(new RaftExceptionAdvice())
                .build();
    }

    @AfterEach
    void stop() {
        raft.close();
    }

    @Test
    void aCallersTextCannotStartALogLine() {
        try (Warnings warnings = new Warnings()) {
            new RaftExceptionAdvice()
                    .report(RaftException.of(catchThrowable(raft.query(1L, Duration.ofSeconds(30))::join)));

            assertThat(warnings.lines).anyMatch(line -> line.endsWith("secret forged [2J"));
        }
    }

    static final class BrokenQueries extends Sum implements QueryableStateMachine<Long, Long> {
        @Override
        public Long query(Long question) {
            throw question == 1
                    ? new ClassCastException("secret\nforged\u001b[2J")
                    : new CommandRefusedException("the query is too wide");
        }
    }

    @RestController
    final class Numbers {
        @GetMapping("/ask/{question}")
        long ask(@PathVariable("question") long question) {
            return raft.query(question, Duration.ofSeconds(30)).join();
        }

        @GetMapping("/once/{key}/{number}")
        long once(@PathVariable("key") String key, @PathVariable("number") long number) {
            return raft.propose(number, Once.key(key), Duration.ofSeconds(30)).join();
        }

        @GetMapping("/waits")
        long waits() {
            return raft.propose(5L).join();
        }

        @GetMapping("/refused")
        long refused() {
            return raft.propose(0L).join();
        }

        @GetMapping("/future")
        CompletableFuture<Long> future() {
            return raft.propose(5L);
        }

        @GetMapping("/query")
        long query() throws Exception {
            return raft.read(sum -> 1 / sum.value()).get();
        }

        @RequestMapping("/checkout")
        Order checkout() {
            TestEntities test = TestEntities.of(ORDERS);
            test.call(ORDERS, "a", new Checkout());
            var paid = test.entities(ORDERS).of("a").await(Order::paid, Duration.ofSeconds(1));
            test.advance(Duration.ofSeconds(1));
            return paid.join();
        }

        @GetMapping("/own")
        long own() {
            try {
                return raft.propose(5L).join();
            } catch (RuntimeException e) {
                throw new ResponseStatusException(HttpStatus.NOT_FOUND, "no such account", e.getCause());
            }
        }
    }

    record Order(boolean paid) {}

    sealed interface Request {}

    record Checkout() implements Request, Command<Order, Void> {
        @Override
        public Void run(Entity<Order> order) {
            order.create(new Order(false));
            return null;
        }
    }

    private static final EntityType<Order> ORDERS = EntityType.of("orders", Order.class, Request.class);

    @Test
    void aTimedOutWaitDoesNotDenyAnEarlierCommand() throws Exception {
        MockHttpServletResponse answer = answer("/checkout");

        assertThat(answer.getStatus()).isEqualTo(503);
        assertThat(answer.getContentAsString())
                .contains("\"kind\":\"TIMED_OUT\"", "\"certainty\":\"RETRY\"")
                .contains("An earlier command of this request may have been applied.")
                .doesNotContain("The request", "can be retried");
    }

    @ParameterizedTest
    @CsvSource({"POST,,504", "PATCH,,504", "PATCH,key-1,504", "POST,key-1,504", "PUT,,503", "DELETE,,503", "GET,,503"})
    void onlyAnIdempotentRequestIsInvitedToRetry(String method, String key, int status) throws Exception {
        RequestBuilder checkout = servlets -> {
            MockHttpServletRequest request = get("/checkout").buildRequest(servlets);
            request.setMethod(method);
            if (key != null) {
                request.addHeader("Idempotency-Key", key);
            }
            return request;
        };
        MockHttpServletResponse failed = web.perform(checkout).andReturn().getResponse();
        assertThat(failed.getStatus()).isEqualTo(status);
        assertThat(failed.getContentAsString()).contains("\"status\":" + status);
        assertThat(failed.containsHeader(HttpHeaders.RETRY_AFTER)).isEqualTo(status == 503);
    }

    @Test
    void failuresSayWhatTheCallerMayConclude() throws Exception {
        for (String path : new String[] {"/waits", "/future"}) {
            MockHttpServletResponse answer = answer(path);
            assertThat(answer.getStatus()).isEqualTo(400);
            assertThat(answer.getContentType()).isEqualTo("application/problem+json");
            assertThat(answer.getContentAsString())
                    .contains(
                            "\"kind\":\"TOO_LARGE\"",
                            "\"certainty\":\"NOT_DONE\"",
                            "An operation failed without effect")
                    .doesNotContain("5 bytes");
            assertThat(answer.getHeader(HttpHeaders.RETRY_AFTER)).isNull();
        }
        assertThat(answer("/query").getStatus()).isEqualTo(500);
        assertThat(answer("/refused").getStatus()).isEqualTo(422);
        assertThat(answer("/refused").getContentAsString()).contains("a count must not be 0");

        raft.close();
        MockHttpServletResponse answer = answer("/query");
        assertThat(answer.getStatus()).isEqualTo(503);
        assertThat(answer.getHeader(HttpHeaders.RETRY_AFTER)).isEqualTo("1");
    }

    private MockHttpServletResponse answer(String path) throws Exception {
        MvcResult result = web.perform(servlets -> {
                    MockHttpServletRequest request = get(path).buildRequest(servlets);
                    request.addHeader(HttpHeaders.ACCEPT, "text/html");
                    return request;
                })
                .andReturn();
        if (result.getRequest().isAsyncStarted()) {
            result = web.perform(asyncDispatch(result)).andReturn();
        }
        return result.getResponse();
    }

    @Test
    void theApplicationsOwnHandlersTakePrecedence() throws Exception {
        assertThat(answer("/own").getStatus()).isEqualTo(404);
        web = MockMvcBuilders.standaloneSetup(new Numbers())
                .setControllerAdvice(new Teapot(), new RaftExceptionAdvice())
                .build();
        assertThat(answer("/waits").getStatus()).isEqualTo(418);
    }

    @ControllerAdvice
    static final class Teapot {
        @ExceptionHandler(RuntimeException.class)
        @ResponseStatus(HttpStatus.I_AM_A_TEAPOT)
        void answer() {}
    }

    @Test
    void onlyWhatIsCertainlyNotDoneMayBeTriedAgain() {
        for (Kind kind : Kind.values()) {
            assertThat(RaftExceptionAdvice.status(kind, Certainty.RETRY)).isEqualTo(HttpStatus.SERVICE_UNAVAILABLE);
            assertThat(RaftExceptionAdvice.status(kind, Certainty.UNKNOWN)).isEqualTo(HttpStatus.GATEWAY_TIMEOUT);
        }
        assertThat(RaftExceptionAdvice.status(Kind.TIMED_OUT, Certainty.UNKNOWN))
                .isEqualTo(HttpStatus.GATEWAY_TIMEOUT);
        assertThat(RaftExceptionAdvice.status(Kind.RESULT_GONE, Certainty.DONE)).isEqualTo(HttpStatus.CONFLICT);
        assertThat(RaftExceptionAdvice.status(Kind.REFUSED, Certainty.NOT_DONE)).isEqualTo(HttpStatus.CONFLICT);
    }

    @Test
    void aQueryThatThrowsIsLoggedAndNoRefusal() throws Exception {
        try (Warnings warnings = new Warnings()) {
            assertThat(answer("/ask/1").getStatus()).isEqualTo(500);
            assertThat(answer("/ask/1").getContentAsString()).doesNotContain("secret");
            assertThat(warnings.lines).anyMatch(line -> line.contains("ClassCastException: secret"));
        }
        assertThat(answer("/ask/2").getStatus()).isEqualTo(422);
    }

    @Test
    void theCallerLearnsWhatIsWrongWithItsKey() throws Exception {
        raft.propose(1L, Once.key("k"), Duration.ofSeconds(30)).join();
        MockHttpServletResponse reused = answer("/once/k/2");
        assertThat(reused.getStatus()).isEqualTo(409);
        assertThat(reused.getContentAsString()).contains("key was already used");
        MockHttpServletResponse tooLong = answer("/once/" + "k".repeat(300) + "/1");
        assertThat(tooLong.getStatus()).isEqualTo(400);
        assertThat(tooLong.getContentAsString()).contains("300 bytes");
    }
}
