package dev.coracle.etcd;

import static dev.coracle.etcd.RawClient.LOCK;
import static dev.coracle.etcd.RawClient.PUT;
import static dev.coracle.etcd.RawClient.RANGE;
import static dev.coracle.etcd.RawClient.TOO_MANY;
import static dev.coracle.etcd.RawClient.WATCH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goes beyond each of the guide's limits of etcd's API, in a process with a small heap, beside a {@link Bystander}. */
@Tag("long")
@Timeout(180)
class BeyondLimitsTest {
    private static final int CONNECTIONS = 4_096 * MemberProcess.HEAP_MIB / 192;
    private static final int CALLS = 16_384 * MemberProcess.HEAP_MIB / 192;
    private static final int STREAMS = 8_192 * MemberProcess.HEAP_MIB / 192;
    private static final int WATCHES = 16_384 * MemberProcess.HEAP_MIB / 192;

    /** More places than the bystander ever has. */
    private static final int SOME = 20;

    private static final String MEGABYTE = "v".repeat(1_000_000);
    private static final byte[] PREFACE_AND_SETTINGS =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII);

    private final List<AutoCloseable> opened = new ArrayList<>();

    @TempDir
    Path folder;

    private MemberProcess member;
    private Bystander bystander;
    private RawClient client;

    @BeforeEach
    void startMember() throws Exception {
        member = MemberProcess.start(folder, 1).get(0);
        bystander = new Bystander(member.connect());
        client = connect();
    }

    @AfterEach
    void checkThatOtherClientsWereUndisturbed() throws Exception {
        try (Bystander last = bystander) {
            for (AutoCloseable resource : opened) {
                resource.close();
            }
            assertThat(Files.readString(folder.resolve("m0.log"))).doesNotContain("MemoryError", "ERROR");
            last.assertUndisturbed();
        } finally {
            member.kill();
        }
    }

    private RawClient connect() {
        RawClient other = new RawClient(member.address());
        opened.add(other);
        return other;
    }

    private static List<RawClient.Exchange> times(int count, Supplier<RawClient.Exchange> call) {
        return Stream.generate(call).limit(count).toList();
    }

    private static List<String> ends(List<RawClient.Exchange> calls) {
        return calls.stream()
                .filter(call -> call.ended.isDone())
                .map(call -> call.ended.join())
                .toList();
    }

    @Test
    void aConnectionTooManyIsClosed() throws Exception {
        int admitted = 0;
        while (admitted <= CONNECTIONS && maybeConnect()) {
            admitted++;
        }
        assertThat(admitted).isBetween(100, CONNECTIONS - 1);
        assertThat(connect().failure(RANGE, 1, "k")).startsWith("UNAVAILABLE");
        bystander.assertUndisturbed();
    }

    private boolean maybeConnect() throws IOException {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(),
                Integer.parseInt(member.address().split(":", -1)[1]));
        opened.add(socket);
        try {
            socket.getOutputStream().write(PREFACE_AND_SETTINGS);
            return socket.getInputStream().read() >= 0;
        } catch (SocketException reset) {
            return false;
        }
    }

    @Test
    void callsBeyondTheLimitAreRefusedAndTheWaitersStopNoOtherLock() throws Exception {
        String held = client.call(LOCK, 1, "crowd", 2, grant()).text(2);
        List<RawClient.Exchange> grants = new ArrayList<>();
        for (long lease = 1; lease <= CALLS + SOME; lease++) {
            grants.add(client.begin(RawClient.GRANT, 1, 600, 2, lease));
            if (grants.size() == 500 || lease == CALLS + SOME) {
                assertThat(grants).map(RawClient.Exchange::end).containsOnly(RawClient.OK);
                grants.clear();
            }
        }
        AtomicLong leases = new AtomicLong();
        List<RawClient.Exchange> waiters =
                times(CALLS + SOME, () -> client.begin(LOCK, 1, "crowd", 2, leases.incrementAndGet()));
        RawClient newcomer = connect();
        Await.until(() -> queued(newcomer) + ends(waiters).size() == 1 + waiters.size());
        assertThat(ends(waiters)).hasSizeBetween(SOME, 2 * SOME).containsOnly(TOO_MANY);
        bystander.assertUndisturbed();

        newcomer.call(RawClient.UNLOCK, 1, held);
        client.close();
        // One waiter may have got the lock.
        Await.until(() -> queued(newcomer) <= 1);
    }

    private long grant() {
        return client.call(RawClient.GRANT, 1, 600).number(2);
    }

    private static long queued(RawClient asker) {
        return asker.call(RANGE, 1, "crowd/", 2, "crowd0", 9, true).number(4);
    }

    @Test
    void streamsBeyondTheLimitAreRefused() throws Exception {
        client.call(RANGE, 1, "k");
        List<RawClient.Exchange> streams =
                times(STREAMS + SOME, () -> client.open(WATCH).send(1, Fields.of(1, "k")));
        assertThat(streams.stream().map(RawClient.Exchange::take).filter(String.class::isInstance))
                .hasSizeBetween(SOME, 2 * SOME)
                .containsOnly(TOO_MANY);
        assertThat(connect().open(WATCH).send(1, Fields.of(1, "k")).next().flag(4))
                .isFalse();
        bystander.assertUndisturbed();
    }

    @Test
    void watchesBeyondTheLimitAreRefusedAndLongKeysCountMore() throws Exception {
        assertThat(watchesGranted(WATCHES + SOME, "k")).isBetween(WATCHES - SOME, WATCHES);
        assertThat(watchesGranted(SOME, "k".repeat(2 << 10))).isLessThan(SOME / 2);
        bystander.assertUndisturbed();
        client.close();
        client = connect();
        Await.until(() -> watchesGranted(1, "k".repeat(1_000_000)) == 1);
        assertThat(watchesGranted(40, "k".repeat(1_000_000))).isEqualTo(WATCHES / (1 + 1_000_000 / 2048) - 1);
        bystander.assertUndisturbed();
    }

    private int watchesGranted(int count, String key) {
        RawClient.Exchange stream = client.open(WATCH);
        for (int i = 0; i < count; i++) {
            stream.send(1, Fields.of(1, key));
        }
        List<Fields> refusals = Stream.generate(stream::next)
                .limit(count)
                .filter(answer -> answer.flag(4))
                .toList();
        assertThat(refusals).allMatch(refusal -> refusal.text(6).equals("etcdserver: too many requests"));
        return count - refusals.size();
    }

    /** A transaction that reads a key of a megabyte so often. */
    private static Object[] reading(int times) {
        return Collections.nCopies(times, List.of(2, Fields.of(1, Fields.of(1, "large")))).stream()
                .flatMap(List::stream)
                .toArray();
    }

    @Test
    void aReadOrARevisionTooLargeForAResponseIsRefused() {
        int megabytes = MemberProcess.HEAP_MIB / 8 + 2;
        client.call(PUT, 1, "large", 2, MEGABYTE);
        assertThat(client.call(RawClient.TXN, reading(megabytes - 4)).messages(3))
                .hasSize(megabytes - 4);
        assertThat(client.failure(RawClient.TXN, reading(megabytes))).startsWith("RESOURCE_EXHAUSTED: result");

        // With its previous entry, the deletion of a key takes twice the key's size.
        for (int i = 0; i < megabytes; i++) {
            client.call(PUT, 1, "long/" + i + MEGABYTE.substring(500_000));
        }
        long revision = client.call(RawClient.DELETE, 1, "long/", 2, "long0").revision();
        RawClient.Exchange whole = client.open(WATCH).send(1, Fields.of(1, "long/", 2, "long0", 3, revision, 6, true));
        whole.next();
        assertThat(whole.next().text(6)).contains("fragment");
        whole.send(1, Fields.of(1, "long/", 2, "long0", 3, revision, 6, true, 8, true))
                .next();
        assertThat(Stream.generate(whole::next).limit(megabytes))
                .allMatch(part -> part.messages(11).size() == 1);
    }

    @Test
    void clientsThatDoNotReadLoseTheirCallsAndThoseThatReadWaitForRoom() throws Exception {
        client.call(PUT, 1, "large", 2, MEGABYTE);
        List<RawClient.Exchange> unread = times(3, () -> client.begin(RawClient.TXN, reading(15)));
        for (int i = 0; i < 4; i++) {
            RawClient stalled = connect();
            times(50, () -> stalled.open(WATCH).send(1, Fields.of(1, "large", 3, 1)));
        }
        RawClient healthy = connect();
        List<RawClient.Exchange> watches = times(100, () -> healthy.open(WATCH).send(1, Fields.of(1, "large")));
        watches.forEach(RawClient.Exchange::next);
        watches.forEach(RawClient.Exchange::request);
        client.call(PUT, 1, "large", 2, MEGABYTE);
        client.call(PUT, 1, "large", 2, MEGABYTE);
        assertThat(watches).allMatch(watch -> !watch.next().messages(11).isEmpty());
        watches.forEach(RawClient.Exchange::cancel);
        assertThat(healthy.call(RawClient.TXN, reading(15)).messages(3)).hasSize(15);
        assertThat(unread.stream().map(RawClient.Exchange::end).anyMatch(end -> end.startsWith("INTERNAL")))
                .isTrue();
    }

    @Test
    void callsWhoseRequestsFillTheirShareAreRefused() throws Exception {
        client.call(LOCK, 1, "held", 2, grant());
        hoard(hoarder -> hoarder.begin(LOCK, 1, "held", 9, MEGABYTE));
    }

    @Test
    void streamsWhoseRequestsFillTheirShareAreRefused() throws Exception {
        // An observer has one request, so the server never reads the second.
        hoard(hoarder -> hoarder.open(RawClient.OBSERVE).send(1, "nobody").send(1, MEGABYTE));
    }

    /** Sends more than the whole heap, over several connections. */
    private void hoard(Function<RawClient, RawClient.Exchange> megabyte) throws Exception {
        List<RawClient.Exchange> calls = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            RawClient hoarder = connect();
            List<RawClient.Exchange> own = times(30, () -> megabyte.apply(hoarder));
            Await.until(() -> own.size() - ends(own).size() <= MemberProcess.HEAP_MIB / 16);
            calls.addAll(own);
        }
        Await.until(() -> calls.size() - ends(calls).size() <= MemberProcess.HEAP_MIB / 8);
        assertThat(ends(calls)).allMatch(end -> end.startsWith("RESOURCE_EXHAUSTED"));
        bystander.assertUndisturbed();
    }
}
