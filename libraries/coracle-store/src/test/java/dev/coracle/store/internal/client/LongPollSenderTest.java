package dev.coracle.store.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;
import dev.coracle.node.text.Reason;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The polls, watches and repeated commands of a process, with a member whose answers the test gives. */
class LongPollSenderTest extends StubConnection {
    private static final Span KEY = Span.of("a");
    private static final StoreResponse FULL = new StoreResponse.Refused(StoreException.Kind.OVERLOADED, "no place");

    private long nanos;
    private final DrivenThreads threads = new DrivenThreads(() -> nanos);
    private final StoreCallbackScheduler scheduler = new StoreCallbackScheduler(threads.world());
    private final StoreRequestSender requests = new StoreRequestSender(this, scheduler, Duration.ofSeconds(10), null);
    private final WatchManager watches = new WatchManager(requests, threads.dependents());
    private final List<Request.Question> asked = new ArrayList<>();
    private final List<CompletableFuture<StoreResponse>> proposed = new ArrayList<>();
    private long term = 1;
    private Duration lastTimeout = Duration.ZERO;
    private Function<Request.Question, CompletableFuture<StoreResponse>> member = question -> new CompletableFuture<>();

    private CompletableFuture<StoreResponse> changes(long revision) {
        return requests.polls().poll(new Request.AwaitChanges(KEY, new Request.Cursor(0, revision, 0)));
    }

    private static long revisionOf(Request.Question question) {
        return ((Request.AwaitChanges) question).from().revision();
    }

    private void passRounds(int rounds) {
        for (int i = 0; i < rounds; i++) {
            nanos += LongPollSender.ROUND_NANOS;
            threads.work();
        }
    }

    @Test
    void refusedQuestionsAreAskedAgainInTurnAtALimitedRate() {
        int places = LongPollKind.WATCHES.places();
        member = question ->
                revisionOf(question) < places ? new CompletableFuture<>() : CompletableFuture.completedFuture(FULL);
        List<CompletableFuture<StoreResponse>> polls = IntStream.range(0, places + 4 * LongPollSender.ROUND_PLACES + 1)
                .mapToObj(this::changes)
                .toList();
        assertThat(asked).as("each is asked at once").hasSameSizeAs(polls);
        polls.get(places).cancel(false);
        asked.clear();

        passRounds(4);

        assertThat(asked).hasSize(4 * LongPollSender.ROUND_PLACES).doesNotHaveDuplicates();
        assertThat(asked).noneMatch(question -> revisionOf(question) <= places);
        assertThat(polls.stream().filter(CompletableFuture::isDone)).hasSize(1);
    }

    @Test
    void aSilentMemberGetsABoundedNumberOfQuestionsAndTheOthersEndWithTheStore() {
        int limit = LongPollKind.WATCHES.places() + LongPollSender.SPARE_PLACES + LongPollSender.ROUND_PLACES;
        List<CompletableFuture<StoreResponse>> polls =
                IntStream.range(0, limit + 1000).mapToObj(this::changes).toList();
        passRounds(3);
        assertThat(asked).hasSize(limit);

        var unusedTurn = requests.polls().poll(new Request.AwaitTurn(KEY, KEY.key(), 1));
        assertThat(asked).as("waiters have places of their own").hasSize(limit + 1);

        var unusedClosed = requests.close();
        passRounds(1);
        assertThat(polls.subList(limit, polls.size())).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void aWatchGetsItsEventFromAMemberWhoseBacklogIsLongerThanTheFirstTimeout() {
        Event event = new Event(new KeyValue(KEY.key(), KEY.key(), 1, 1, 1, 0), null);
        member = question -> revisionOf(question) > 1
                ? new CompletableFuture<>()
                : lastTimeout.toSeconds() < 60
                        ? CompletableFuture.failedFuture(
                                StoreExceptionFactory.retryable(RaftException.Kind.TIMED_OUT, "too late"))
                        : CompletableFuture.completedFuture(
                                new StoreResponse.Changes(List.of(event), new Request.Cursor(0, 2, 0)));
        List<Event> heard = new ArrayList<>();
        var unused = watches.follow(KEY, 1, heard::addAll);

        passRounds(3);

        assertThat(heard).containsExactly(event);
        assertThat(lastTimeout).as("the timeout of the next poll").hasSeconds(10);
    }

    @Test
    void aWatchOutlastsATimeoutThatAnEarlierVersionReportsAsARefusal() {
        String text = "the query threw: dev.coracle.RaftException: the member did not start the read in time";
        member = question -> CompletableFuture.failedFuture(new RaftException(
                RaftException.Kind.REFUSED,
                RaftException.Certainty.NOT_DONE,
                null,
                text,
                new CommandRefusedException(text),
                Reason.QUERY_THREW));
        Watch watch = watches.follow(KEY, 1, events -> {});

        passRounds(3);

        assertThat(watch.ended().isDone()).isFalse();
        assertThat(asked).hasSize(3);
    }

    @Test
    void aMemberRepeatsARenewalOnlyInANewTermOrAfterAnUnknownOutcome() {
        CompletableFuture<StoreResponse> renewed = requests.repeat(new Request.Renew(1), Duration.ofSeconds(10));
        passRounds(40);
        assertThat(proposed).hasSize(1);

        term++;
        passRounds(40);
        assertThat(proposed).hasSize(2);

        proposed.get(1).completeExceptionally(new IllegalStateException("the connection is lost"));
        passRounds(40);
        assertThat(proposed).hasSize(3);

        StoreResponse reply = new StoreResponse.Changes(List.of(), new Request.Cursor(0, 1, 0));
        proposed.get(2).complete(reply);
        assertThat(renewed).isCompletedWithValue(reply);
    }

    @Test
    void afterAnErrorAtAnyStepAWatchEndsOrHasNoGap() {
        for (int step = 0; ; step++) {
            asked.clear();
            // Every other question is refused, and the rest get one event each, up to revision 3.
            member = question -> {
                long revision = revisionOf(question);
                Event event = new Event(new KeyValue(KEY.key(), KEY.key(), 1, revision, revision, 0), null);
                return revision > 3
                        ? new CompletableFuture<>()
                        : CompletableFuture.completedFuture(
                                asked.size() % 2 == 1
                                        ? FULL
                                        : new StoreResponse.Changes(
                                                List.of(event), new Request.Cursor(0, revision + 1, 0)));
            };
            List<Long> heard = new ArrayList<>();

            threads.failAfter(step);
            Watch watch = watches.follow(KEY, 1, events -> {
                threads.use();
                heard.add(events.get(0).revision());
            });
            passRounds(3);
            boolean failed = threads.hasFailed();
            passRounds(20);

            assertThat(heard)
                    .as("step %d", step)
                    .isEqualTo(List.of(1L, 2L, 3L).subList(0, watch.ended().isDone() ? heard.size() : 3));
            watch.close();
            if (!failed) {
                assertThat(step).isGreaterThan(20);
                return;
            }
        }
    }

    @Override
    public CompletableFuture<StoreResponse> poll(Request.Question question, Duration timeout) {
        threads.use();
        asked.add(question);
        lastTimeout = timeout;
        return member.apply(question);
    }

    @Override
    public CompletableFuture<StoreResponse> propose(Request.Command command, Duration timeout) {
        CompletableFuture<StoreResponse> reply = new CompletableFuture<>();
        proposed.add(reply);
        return reply;
    }

    @Override
    public long term() {
        return term;
    }
}
