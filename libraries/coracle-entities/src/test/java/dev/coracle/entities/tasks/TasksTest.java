package dev.coracle.entities.tasks;

import static dev.coracle.entities.tasks.Booking.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.RaftException;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.Task;
import dev.coracle.entities.TaskAttempt;
import dev.coracle.entities.TaskHandler;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.internal.schema.TaskDefinition;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.tasks.Booking.Cancel;
import dev.coracle.entities.tasks.Booking.Note;
import dev.coracle.entities.tasks.Booking.Pay;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Runs tasks and services in {@link TestEntities}. */
class TasksTest {
    private final List<TaskAttempt> attempts = new ArrayList<>();
    private EntityType<Booking> type = Booking.with(CHARGE);
    private TestEntities test = TestEntities.of(type);

    private void use(Task<Booking, Long> task) {
        type = Booking.with(task);
        test = TestEntities.of(type);
    }

    private void handle(TaskHandler<Booking, Long> handler) {
        test.handler(CHARGE, (cents, attempt) -> {
            attempts.add(attempt);
            return handler.run(cents, attempt);
        });
    }

    private void failAlways() {
        handle((cents, attempt) -> {
            throw new IOException("unavailable");
        });
    }

    private List<String> notes() {
        return test.find(type, "ann").orElseThrow().notes();
    }

    private List<ParkedWork> parked() {
        return test.admin(type).parked("", 10).join().values();
    }

    @Test
    void aTaskRunsOnlyIfItsCommandCommitsAndGetsANewKeyEachTime() {
        handle((cents, attempt) -> cents == 0 ? null : new Note("paid " + cents));
        assertThatThrownBy(() -> test.call(type, "ann", new Pay(-1))).isInstanceOf(RaftException.class);
        assertThat(attempts).isEmpty();
        List.of(5L, 0L, 5L).forEach(cents -> test.call(type, "ann", new Pay(cents)));
        assertThat(notes()).containsExactly("paid 5", "paid 5");
        assertThat(attempts).extracting(TaskAttempt::idempotencyKey).hasSize(3).doesNotHaveDuplicates();
        assertThat(attempts.get(0))
                .isEqualTo(new TaskAttempt("ann", "payment", attempts.get(0).idempotencyKey(), 1));
    }

    @Test
    void aTaskOfAnotherEntityTypeWithTheSameNameHasItsOwnHandler() {
        handle((cents, attempt) -> new Note("paid"));
        test.handler(Task.<String, Long>of("charge", Long.class), (cents, attempt) -> null);
        test.call(type, "ann", new Pay(5));
        assertThat(notes()).containsExactly("paid");
    }

    @Test
    void onlyCopiesOfOneTaskWithEqualConcurrencyShareTheirSlots() {
        ServiceAndTaskHandlerRegistry host = new ServiceAndTaskHandlerRegistry();
        Function<Task<?, ?>, Object> limit = task -> host.limitOf((TaskDefinition<?, ?>) task);
        assertThat(limit.apply(CHARGE))
                .isSameAs(limit.apply(CHARGE.giveUpAfter(3)))
                .isNotSameAs(limit.apply(CHARGE.concurrency(1)))
                .isNotSameAs(limit.apply(Task.of("charge", Long.class)));
    }

    @Test
    void aFailedAttemptIsRetriedWithBackoffAndTheSameKey() {
        handle((cents, attempt) -> {
            if (attempt.number() < 4) {
                throw new StackOverflowError();
            }
            return new Note("paid");
        });
        test.call(type, "ann", new Pay(5));
        test.advance(Duration.ofMillis(6999));
        assertThat(attempts).hasSize(3);
        test.advance(Duration.ofMillis(1));
        assertThat(notes()).containsExactly("paid");
        assertThat(attempts)
                .extracting(TaskAttempt::idempotencyKey)
                .containsOnly(attempts.get(0).idempotencyKey());
    }

    @Test
    void theCommandOfACanceledReplacedDeletedOrTimedOutAttemptIsIgnored() {
        List<Runnable> interferences = List.of(
                () -> test.call(type, "ann", new Cancel(false)),
                () -> test.call(type, "ann", new Cancel(true)),
                () -> test.call(type, "ann", new Pay(6)),
                () -> test.advance(Duration.ofSeconds(31)));
        List<List<String>> outcomes = new ArrayList<>();
        for (Runnable interference : interferences) {
            use(CHARGE);
            attempts.clear();
            handle((cents, attempt) -> {
                if (attempts.size() > 1) {
                    return new Note("second " + cents);
                }
                interference.run();
                return new Note("first");
            });
            test.call(type, "ann", new Pay(5));
            test.advance(Duration.ofHours(1));
            outcomes.add(notes());
        }
        assertThat(outcomes).containsExactly(List.of(), List.of(), List.of("second 6"), List.of("second 5"));
        assertThat(Thread.interrupted()).isFalse();
    }

    @Test
    void cancelingAlsoStopsAReturnedCommandThatHasNotRun() {
        handle((cents, attempt) -> new Note("paid"));
        test.admin(type).pause("Note").join();
        test.call(type, "ann", new Pay(5));
        assertThat(parked()).extracting(ParkedWork::source).containsExactly("coracle.task/payment");
        test.call(type, "ann", new Cancel(false));
        test.admin(type).resume("Note").join();
        assertThat(notes()).isEmpty();
        assertThat(parked()).isEmpty();
    }

    @Test
    void givingUpRunsTheFallback() {
        use(CHARGE.giveUpAfter(Duration.ofSeconds(5)).fallback((cents, reason) -> new Note(cents + " " + reason)));
        failAlways();
        test.call(type, "ann", new Pay(5));
        test.advance(Duration.ofDays(1));
        assertThat(attempts).hasSize(4);
        assertThat(notes()).singleElement().asString().contains("5 the handler threw", "unavailable");
    }

    @Test
    void aTaskWithoutAFallbackIsParkedUntilAnOperatorRetriesOrDiscardsIt() {
        use(CHARGE.giveUpAfter(2));
        failAlways();
        List.of("ann", "bob", "eve").forEach(key -> test.call(type, key, new Pay(5)));
        test.advance(Duration.ofDays(400));
        assertThat(attempts).hasSize(6);
        assertThat(parked()).hasSize(3).allSatisfy(work -> {
            assertThat(work.taskType()).contains("charge");
            assertThat(List.of(work.source(), work.command(), work.attempts())).containsExactly("payment", "5", 2);
        });
        handle((cents, attempt) -> new Note(attempt.idempotencyKey()));
        assertThat(test.admin(type).discard(parked().get(1).id()).join()).isTrue();
        assertThat(test.admin(type).repeat(parked().get(0).id()).join()).isTrue();
        test.call(type, "eve", new Cancel(true));
        assertThat(notes()).containsExactly(attempts.get(0).idempotencyKey());
        assertThat(attempts).hasSize(7);
        assertThat(parked()).isEmpty();
    }

    @Test
    void anOperatorListsRetriesAndDiscardsFailingTasks() {
        failAlways();
        List.of("eve", "bob", "ann").forEach(key -> test.call(type, key, new Pay(5)));
        EntityAdmin admin = test.admin(type);
        var first = admin.failingTasks("", 2).join();
        assertThat(first.values()).extracting(ParkedWork::key).containsExactly("ann", "bob");
        assertThat(first.values().get(0).reason()).contains("unavailable");
        test.advance(Duration.ofSeconds(1));
        assertThat(admin.failingTasks(first.next().orElseThrow(), 2).join().values())
                .extracting(ParkedWork::key)
                .containsExactly("eve");
        assertThat(parked()).isEmpty();

        handle((cents, attempt) -> new Note("attempt " + attempt.number()));
        assertThat(admin.repeat(first.keys().get(0)).join()).isTrue();
        assertThat(notes()).containsExactly("attempt 3");
        assertThat(admin.discard(first.keys().get(1)).join()).isTrue();
        assertThat(admin.discard(first.keys().get(1)).join()).isFalse();
        test.advance(Duration.ofHours(1));
        assertThat(test.find(type, "bob").orElseThrow().notes()).isEmpty();
        assertThat(admin.failingTasks("", 2).join().values()).isEmpty();
    }

    @Test
    void aTaskWhoseCommandIsTooLargeIsGivenUp() {
        handle((cents, attempt) -> new Note("x".repeat(1 << 20)));
        test.call(type, "ann", new Pay(5));
        test.advance(Duration.ofHours(1));
        assertThat(attempts).hasSize(1);
        assertThat(parked().get(0).reason()).contains("the handler has finished", "must not exceed");
    }

    @Test
    void theCauseOfAFailureIsLogged() {
        Logger logger = (Logger) LoggerFactory.getLogger(Entities.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            handle((cents, attempt) -> {
                throw new IllegalStateException("failed", new IOException("expired"));
            });
            test.call(type, "ann", new Pay(5));
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list)
                .map(event -> ThrowableProxyUtil.asString(event.getThrowableProxy()))
                .anyMatch(trace -> trace.contains("IOException: expired") && trace.contains("TasksTest"));
    }

    @Test
    void aTaskWaitsForItsHandlerAndWhileItsTypeIsPaused() {
        for (int i = 0; i < 600; i++) {
            test.call(type, "k" + i, new Pay(i));
        }
        test.admin(type).pause("charge").join();
        handle((cents, attempt) -> new Note("paid"));
        assertThat(attempts).isEmpty();
        test.admin(type).resume("charge").join();
        assertThat(attempts).extracting(TaskAttempt::entityKey).hasSize(600).doesNotHaveDuplicates();
    }

    @Test
    void anUnlistedTaskAndInvalidSettingsAreRefused() {
        type = EntityType.of("bookings", Booking.class, Booking.Request.class);
        test = TestEntities.of(type);
        assertThatThrownBy(() -> test.call(type, "ann", new Pay(1))).hasMessageContaining("EntityType.task");
        assertThatThrownBy(() -> CHARGE.concurrency(0)).hasMessageContaining("concurrency: 0");
        assertThatThrownBy(() -> CHARGE.timeout(Duration.ZERO)).hasMessageContaining("timeout: PT0S");
        assertThatThrownBy(() -> type.task(CHARGE).task(CHARGE)).hasMessageContaining("listed twice");
    }

    @Test
    void eachInstanceHasItsOwnServicesAndAMissingOneFailsTheCall() {
        TestEntities other = TestEntities.of(type).service(Booking.PriceList.class, () -> 7);
        assertThatThrownBy(() -> test.call(type, "ann", new Booking.NotePrice()))
                .hasMessageContainingAll("PriceList", "EntityHost.service");
        test.service(Booking.PriceList.class, () -> 3);
        test.call(type, "ann", new Booking.NotePrice());
        assertThat(notes()).containsExactly("price 3");
        assertThat(other.query(type, "ann", new Booking.Price())).isEqualTo(7);
    }
}
