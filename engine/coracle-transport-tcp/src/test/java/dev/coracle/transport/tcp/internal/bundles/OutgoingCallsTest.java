package dev.coracle.transport.tcp.internal.bundles;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.RequestBatchCodec;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OutgoingCallsTest {
    private static final long LONG_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long MILLI_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final ManualTimers timers = new ManualTimers();

    /** The tests tell requests apart by their kinds. Each frame is listed as the kinds of its requests. */
    private final List<List<Integer>> frames = new ArrayList<>();

    private final Map<Integer, Long> numbers = new LinkedHashMap<>();
    private boolean ready = true;
    private boolean heapIsFull;
    private boolean retired;
    private int ended;
    private int bundles;
    private int largestFrameBytes;

    private final OutgoingCalls calls = new OutgoingCalls(
            "node:1",
            new OutgoingCalls.Link() {
                @Override
                public boolean isReady() {
                    return ready;
                }

                @Override
                public void send(List<CallPart> frame) {
                    try {
                        record(frame);
                    } catch (CodecException e) {
                        throw new AssertionError(e);
                    }
                }

                @Override
                public void onCallEnded() {
                    ended++;
                }

                @Override
                public void retire() {
                    retired = true;
                    if (heapIsFull) {
                        heapIsFull = false;
                        throw new OutOfMemoryError("thrown on purpose by a test");
                    }
                }
            },
            timers);

    private void record(List<CallPart> frame) throws CodecException {
        List<Integer> kinds = new ArrayList<>();
        for (CallPart part : frame) {
            bundles += part.isBundle() ? 1 : 0;
            long number = part.number();
            for (CallRequest request :
                    part.isBundle() ? part.bundle() : List.of(CallRequest.CODEC.decode(part.payload()))) {
                kinds.add(request.kind());
                assertThat(numbers.put(request.kind(), number++))
                        .as("sent once")
                        .isNull();
            }
        }
        frames.add(kinds);
        largestFrameBytes = Math.max(largestFrameBytes, CallPart.CODEC.encode(frame).length);
    }

    private CompletableFuture<byte[]> add(int kind, int bytes, long timeoutNanos, boolean inBundle) {
        return calls.add(new CallRequest(7, 0, kind, Bytes.of(new byte[bytes]), ""), timeoutNanos, inBundle);
    }

    private CompletableFuture<byte[]> send(int kind) {
        CompletableFuture<byte[]> reply = add(kind, 1, LONG_NANOS, true);
        timers.pass(0);
        return reply;
    }

    private void receive(CallPart reply) {
        calls.receive(List.of(reply)).run();
        calls.resume();
        timers.pass(0);
    }

    private void answer(int kind) {
        receive(CallPart.reply(numbers.get(kind), CallStatus.OK, false, new byte[kind]));
    }

    /** Sends a request in a bundle with four others. */
    private CompletableFuture<byte[]> sendFive(int kind) {
        ready = false;
        CompletableFuture<byte[]> first = send(kind);
        var unused = List.of(send(10 * kind + 1), send(10 * kind + 2), send(10 * kind + 3), send(10 * kind + 4));
        ready = true;
        calls.resume();
        timers.pass(0);
        return first;
    }

    /** Fills the window with two bundles of five, and returns the first request of each. */
    private List<CompletableFuture<byte[]>> closeWindow() {
        calls.allowBundles(CallPart.FRAME_BYTES);
        List<CompletableFuture<byte[]>> sent = List.of(sendFive(1), sendFive(2));
        assertThat(frames).containsExactly(List.of(1, 11, 12, 13, 14), List.of(2, 21, 22, 23, 24));
        frames.clear();
        return sent;
    }

    private static CallException failure(CompletableFuture<byte[]> call) {
        assertThat(call).isCompletedExceptionally();
        return (CallException) call.handle((reply, failure) -> failure).join();
    }

    @Test
    void aLoneRequestLeavesOnTheCallersThread() {
        calls.allowBundles(CallPart.FRAME_BYTES);
        var unused = add(1, 1, LONG_NANOS, true);
        assertThat(frames).containsExactly(List.of(1));
    }

    @Test
    void callsFormTheNextBundleWhileTwoAreOutstanding() {
        closeWindow();
        var unused = List.of(send(3), send(4), send(5));
        assertThat(frames).isEmpty();
        answer(1);
        assertThat(frames).containsExactly(List.of(3, 4, 5));
    }

    @Test
    void halfAsManyRequestsAsAreUnansweredDoNotWait() {
        closeWindow();
        var unused = List.of(send(3), send(4), send(5), send(6));
        assertThat(frames).isEmpty();
        unused = List.of(send(7), send(8));
        assertThat(frames).containsExactly(List.of(3, 4, 5, 6, 7));
    }

    @Test
    void aLargeBundleDoesNotWaitHoweverManyAreUnanswered() {
        calls.allowBundles(CallPart.FRAME_BYTES);
        int large = OutgoingCalls.LARGE_BUNDLE;
        for (int kind = 0; kind < 5 * large - 1; kind++) {
            var unused = add(kind, 1, LONG_NANOS, true);
            if (kind % large == large - 1) {
                timers.pass(0);
            }
        }
        timers.pass(0);
        assertThat(numbers).hasSize(4 * large);
        var unused = send(5 * large);
        assertThat(numbers).hasSize(5 * large);
    }

    @Test
    void aBundleWhoseRequestsWaitLeavesTheWindow() {
        CompletableFuture<byte[]> waiter = closeWindow().get(0);
        var unused = send(3);
        receive(CallPart.waiting(numbers.get(1)));
        assertThat(frames).containsExactly(List.of(3));
        assertThat(waiter).isNotDone();
        answer(1);
        assertThat(waiter.join()).hasSize(1);
    }

    @Test
    void anOverdueBundleLeavesTheWindow() {
        closeWindow();
        var unused = send(3);
        timers.pass(19 * MILLI_NANOS);
        assertThat(frames).isEmpty();
        timers.pass(MILLI_NANOS);
        assertThat(frames).containsExactly(List.of(3));
    }

    @Test
    void otherRequestsAndFullBundlesDoNotWaitForTheWindow() {
        closeWindow();
        var unused = List.of(
                add(3, 1, LONG_NANOS, false),
                add(4, 20_000, LONG_NANOS, true),
                add(5, 20_000, LONG_NANOS, true),
                add(6, 20_000, LONG_NANOS, true));
        timers.pass(0);
        assertThat(frames).containsExactly(List.of(3), List.of(4, 5));
    }

    @ParameterizedTest
    @CsvSource({"48, 48", "80, 80", "128, 128", "4096, 128"})
    void bundlesGrowToTheSmallerOfTheirOwnLimitAndTheNodes(int nodeKib, int bundleKib) {
        calls.allowBundles(nodeKib << 10);
        Random random = new Random(nodeKib);
        int count = 2_000;
        ready = false;
        for (int kind = 0; kind < count; kind++) {
            var unused = add(kind, random.nextInt(2_000), LONG_NANOS, true);
        }
        ready = true;
        calls.resume();
        timers.pass(100 * MILLI_NANOS);
        assertThat(List.copyOf(numbers.keySet()))
                .isEqualTo(IntStream.range(0, count).boxed().toList());
        assertThat(largestFrameBytes).isBetween((bundleKib << 10) * 9 / 10, bundleKib << 10);
    }

    @Test
    void aRequestThatEndsWhileItWaitsIsNeverSent() {
        closeWindow();
        CompletableFuture<byte[]> hasty = add(3, 1, MILLI_NANOS, true);
        send(4).cancel(false);
        var unused = send(5);
        timers.pass(20 * MILLI_NANOS);
        assertThat(failure(hasty).kind()).isEqualTo(CallException.Kind.DEADLINE);
        assertThat(failure(hasty).mayHaveArrived()).isFalse();
        assertThat(frames).containsExactly(List.of(5));
    }

    @Test
    void aCheckOfDeadlinesThatRunsOutOfMemoryIsRepeated() {
        List<CompletableFuture<byte[]>> unanswered = closeWindow();
        heapIsFull = true;
        assertThatThrownBy(() -> timers.pass(LONG_NANOS)).isInstanceOf(OutOfMemoryError.class);
        timers.pass(LONG_NANOS);
        assertThat(unanswered).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void theWindowOpensOnlyWhenTheRepliesHaveBeenDelivered() {
        closeWindow();
        Runnable delivery = calls.receive(List.of(CallPart.reply(numbers.get(1), CallStatus.OK, false, null)));
        var unused = List.of(send(3), send(4));
        delivery.run();
        calls.resume();
        timers.pass(0);
        assertThat(frames).containsExactly(List.of(3, 4));
    }

    @Test
    void eachRequestEndsOnceAndTellsWhetherItWasSent() {
        long seed = 20_261_227;
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        calls.allowBundles(CallPart.FRAME_BYTES);
        List<CompletableFuture<byte[]>> all = new ArrayList<>();
        List<Integer> bundled = new ArrayList<>();
        for (int step = 0; step < 6_000; step++) {
            int some = all.size() - 1 - random.nextInt(30);
            switch (random.nextInt(8)) {
                case 0 -> timers.pass(random.nextLong(3 * MILLI_NANOS));
                case 1 -> {
                    ready = random.nextInt(4) > 0;
                    calls.resume();
                }
                case 2, 3 -> {
                    if (numbers.containsKey(some)) {
                        answer(some);
                    } else if (some >= 0 && random.nextBoolean()) {
                        all.get(some).cancel(false);
                    }
                }
                default -> {
                    boolean inBundle = random.nextInt(5) > 0;
                    if (inBundle) {
                        bundled.add(all.size());
                    }
                    all.add(add(all.size(), random.nextInt(9_000), random.nextLong(40 * MILLI_NANOS), inBundle));
                }
            }
        }
        calls.failAll("the connection broke");

        assertThat(ended).isEqualTo(all.size());
        assertThat(add(0, 1, LONG_NANOS, true)).isNull();
        assertThat(bundled.stream()
                        .filter(numbers::containsKey)
                        .map(numbers::get)
                        .toList())
                .as("bundles keep the order")
                .isSorted();
        for (int kind = 0; kind < all.size(); kind++) {
            CompletableFuture<byte[]> call = all.get(kind);
            assertThat(call).isDone();
            if (!call.isCompletedExceptionally()) {
                assertThat(call.join()).hasSize(kind);
            } else if (!call.isCancelled()) {
                assertThat(failure(call).mayHaveArrived()).as("request " + kind).isEqualTo(numbers.containsKey(kind));
            }
        }
    }

    @Test
    void aBundleHasASectionForEachClusterInBytesThatNeverChange() throws CodecException {
        List<CallRequest> requests = List.of(
                new CallRequest(7, 2, 5, Bytes.of((byte) 1), "store"),
                new CallRequest(7, 2, 20, Bytes.of((byte) 2), "store"),
                new CallRequest(8, 2, 5, Bytes.of((byte) 3), ""));

        assertThat(HexFormat.of().formatHex(RequestBatchCodec.CODEC.encode(requests)))
                .as("each section ends with the level")
                .isEqualTo("0a1b080710021a0573746f72652205080512010122050814120102280b"
                        + "0a0d0808100222050805120103280b");

        assertThat(RequestBatchCodec.CODEC.decode(RequestBatchCodec.CODEC.encode(requests)))
                .isEqualTo(requests);
    }

    @ParameterizedTest
    @CsvSource({"7, true", "0, true", "8, false"})
    void anUnknownClusterIdRetiresAConnectionUnlessItServesSeveralGroups(long secondClusterId, boolean retires) {
        var unused = send(1);
        answer(1);
        unused = calls.add(new CallRequest(secondClusterId, 0, 2, Bytes.EMPTY, ""), LONG_NANOS, true);
        timers.pass(0);
        answer(2);

        CompletableFuture<byte[]> unknown = calls.add(new CallRequest(9, 0, 3, Bytes.EMPTY, ""), LONG_NANOS, true);
        timers.pass(0);
        CallStatus refusal = StatusCode.FAILED_PRECONDITION.withText("cluster: it is 7 here, the caller has 9");
        receive(CallPart.reply(numbers.get(3), refusal, true, null));

        assertThat(failure(unknown).isOtherCluster()).isTrue();
        assertThat(retired).isEqualTo(retires);
    }

    /** Sends one request of each kind from {@code first} on, for these groups, as if they were added at the same moment. */
    private void sendTogether(int first, int bytes, long... clusterIds) {
        ready = false;
        for (int i = 0; i < clusterIds.length; i++) {
            var unused = calls.add(
                    new CallRequest(clusterIds[i], 0, first + i, Bytes.of(new byte[bytes]), ""), LONG_NANOS, true);
        }
        ready = true;
        calls.resume();
        timers.pass(0);
    }

    @Test
    void theRequestsOfAGroupFormOneSectionAndKeepTheirOrder() {
        calls.allowBundles(CallPart.FRAME_BYTES);
        sendTogether(1, 1, 7, 8, 9, 7, 8, 7);
        assertThat(frames).containsExactly(List.of(1, 4, 6, 2, 5, 3));
    }

    @Test
    void aGroupsBacklogDelaysAnotherGroupByOneTurn() {
        calls.allowBundles(CallPart.FRAME_BYTES);
        long[] groups = new long[1000];
        Arrays.fill(groups, 7);
        groups[999] = 8;
        sendTogether(1, FairRequestQueue.TURN_BYTES / 4, groups);
        assertThat(frames.get(0)).startsWith(1, 2, 3, 4, 1000, 5);
    }

    @Test
    void aBlockedGroupFillsTheWindowOnceUntilItRepliesAgain() {
        calls.allowBundles(CallPart.FRAME_BYTES);
        sendTogether(1, 1, 7, 8);
        answer(1);
        answer(2);

        sendTogether(10, 1, 8, 8, 8);
        sendTogether(20, 1, 8, 8, 8);
        sendTogether(30, 1, 7);
        assertThat(numbers).doesNotContainKey(30);
        timers.pass(RequestSendWindow.OVERDUE_NANOS);
        answer(30);

        sendTogether(40, 1, 8, 8, 8);
        sendTogether(50, 1, 8, 8, 8);
        sendTogether(60, 1, 7);
        answer(60);

        answer(20);
        sendTogether(70, 1, 8, 8, 8);
        sendTogether(80, 1, 8, 8, 8);
        sendTogether(90, 1, 7);
        assertThat(numbers).containsKey(80).doesNotContainKey(90);
    }

    @Test
    void aBundleWithTooManyRequestsIsMalformed() {
        byte[] bytes =
                RequestBatchCodec.CODEC.encode(Collections.nCopies(1025, new CallRequest(7, 2, 5, Bytes.EMPTY, "")));
        assertThatThrownBy(() -> RequestBatchCodec.CODEC.decode(bytes))
                .hasMessageContaining("more than 1024 in one bundle");
    }

    @Test
    void aBundleIsAloneInItsFrame() {
        CallPart bundle = CallPart.bundle(1024, List.of(new CallRequest(7, 2, 5, Bytes.EMPTY, "")));
        CallPart plain = CallPart.request(1, new byte[1]);
        for (List<CallPart> frame : List.of(List.of(bundle, bundle), List.of(bundle, plain), List.of(plain, bundle))) {
            assertThatThrownBy(() -> CallPart.CODEC.decode(CallPart.CODEC.encode(frame)))
                    .hasMessageContaining("a bundle must be alone in its frame");
        }
    }

    @Test
    void aPartOfAFrameShowsThatTheConnectionIsAlive() {
        CompletableFuture<byte[]> behindALargeResponse = add(1, 1, 100 * MILLI_NANOS, false);
        assertThat(calls.isReceiving(LONG_NANOS)).isFalse();

        calls.onPartialFrame();
        timers.pass(200 * MILLI_NANOS);

        assertThat(behindALargeResponse).isCompletedExceptionally();
        assertThat(retired).isFalse();
        assertThat(calls.isReceiving(200 * MILLI_NANOS)).isTrue();
        assertThat(calls.isReceiving(199 * MILLI_NANOS)).isFalse();
    }
}
