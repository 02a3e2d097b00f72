package dev.coracle.transport.tcp.internal.bundles;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BatchResponseCollectorTest {
    private final ManualTimers timers = new ManualTimers();

    /** Each frame as the numbers of its replies; negative for a notice that the request waits. */
    private final List<List<Long>> frames = new ArrayList<>();

    private final BatchResponseCollector bundle = new BatchResponseCollector(
            10,
            toGroups(1, 1, 1),
            timers,
            parts -> frames.add(parts.stream()
                    .map(part -> part.code() == CallPart.WAITING ? -part.number() : part.number())
                    .toList()));

    private void answer(long number, int bytes) {
        bundle.add(CallPart.reply(number, CallStatus.OK, false, new byte[bytes]));
    }

    @Test
    void theRepliesLeaveTogetherWithTheLastOne() {
        answer(11, 8);
        answer(10, 8);
        assertThat(frames).isEmpty();
        answer(12, 8);
        timers.pass(TimeUnit.SECONDS.toNanos(1));
        assertThat(frames).containsExactly(List.of(11L, 10L, 12L));
    }

    @Test
    void noReplyWaitsLongerThanTwoMilliseconds() {
        answer(10, 8);
        timers.pass(TimeUnit.MILLISECONDS.toNanos(2));
        answer(11, 8);
        timers.pass(TimeUnit.MILLISECONDS.toNanos(2));
        assertThat(frames).containsExactly(List.of(10L), List.of(11L));
    }

    @Test
    void nothingIsHeldBackForARequestThatWaits() {
        answer(10, 8);
        bundle.waits(11);
        answer(12, 8);
        answer(11, 8);
        assertThat(frames).containsExactly(List.of(10L, 12L), List.of(11L));
    }

    @Test
    void theCallerIsToldOnceIfAllRequestsWait() {
        bundle.waits(10);
        bundle.waits(11);
        bundle.waits(12);
        bundle.waits(12);
        answer(11, 8);
        assertThat(frames).containsExactly(List.of(-12L), List.of(11L));
    }

    @Test
    void repliesThatFillAFrameLeaveAtOnce() {
        answer(10, CallPart.FRAME_BYTES);
        assertThat(frames).containsExactly(List.of(10L));
    }

    private static List<CallRequest> toGroups(long... clusters) {
        return Arrays.stream(clusters)
                .mapToObj(cluster -> new CallRequest(cluster, 0, 5, Bytes.EMPTY, ""))
                .toList();
    }

    @Test
    void repliesOfSeveralGroupsWaitOnlyForTheEndOfTheirBurst() {
        List<Integer> sizes = new ArrayList<>();
        var mixed = new BatchResponseCollector(10, toGroups(1, 2, 3), timers, parts -> sizes.add(parts.size()));
        FlushBatcher.runUnwatched(2, () -> {
            mixed.add(CallPart.waiting(10));
            mixed.add(CallPart.waiting(12));
        });
        assertThat(sizes).containsExactly(2);
    }
}
