package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.EntryInfo;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.DrivenThreads;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A member's state machine and its questions, on a clock and threads that the test drives. */
abstract class DrivenMachine {
    static final long CLUSTER = 7;
    static final Duration TIME_LEFT = Duration.ofSeconds(10);
    static final Request LONG_READ = new Request.Read(Op.all(Op.get(Span.all())));

    long nanos = Long.MAX_VALUE - 1_000_000;
    final DrivenThreads threads = new DrivenThreads(() -> nanos);
    final StoreStateMachine machine = new StoreStateMachine(threads.clock());
    final StoreQueryHandler questions = new StoreQueryHandler(
            machine.waiters(), machine.leases(), machine.feed().queues(), threads, threads.clock());
    private long index;

    DrivenMachine() {
        machine.open(CLUSTER, questions);
        apply(new Request.Begin(CLUSTER));
    }

    final void work() {
        threads.work();
    }

    final void apply(Request request) {
        machine.apply(request, EntryInfo.of(++index, null));
        work();
    }

    final void write(Op operation) {
        apply(new Request.Write(Op.all(operation)));
    }

    final CompletableFuture<StoreResponse> ask(Request question) {
        CompletableFuture<StoreResponse> answer = machine.queryAsync(question, TIME_LEFT);
        work();
        return answer;
    }

    final CompletableFuture<StoreResponse> changes(Span span, long revision) {
        return ask(new Request.AwaitChanges(span, new Request.Cursor(CLUSTER, revision, 0)));
    }

    final CompletableFuture<StoreResponse> turn(String key, long createRevision) {
        return ask(new Request.AwaitTurn(Span.prefix("l/"), ByteString.copyFromUtf8(key), createRevision));
    }

    final void pass(Duration time) {
        nanos += time.toNanos();
        questions.expire();
        work();
    }
}
