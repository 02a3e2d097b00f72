package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Throws an error from each step of a call in turn. The call must end or give the right answers, and must give its place back.
 * The test writes through a second server, which has no errors.
 */
@Tag("slow")
class FailingStepsTest extends Served {
    private static final String LARGE = "v".repeat(50_000);

    /** How many steps fail in a row. The later ones strike the attempts to end the call. */
    private static final List<Integer> BURSTS = List.of(1, 4);

    private final Logger log = (Logger) LoggerFactory.getLogger(EtcdErrors.class);
    private final AtomicInteger steps = new AtomicInteger();
    private volatile int firstFailing;
    private volatile int lastFailing;
    private EtcdServer faulty;
    private RawClient victim;
    private int round;

    /** The call has ended with an error, which it may. */
    private static final class Ended extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @BeforeEach
    void startFaultyServer() throws IOException {
        log.setLevel(Level.OFF);
        faulty = EtcdServer.builder(Members.ANY_PORT)
                .limits(new ServerResourceLimits(1, 1, 1, 1, 1 << 20))
                .tick(Duration.ofMillis(5))
                .beforeStep(() -> {
                    int step = steps.incrementAndGet();
                    if (step >= firstFailing && step <= lastFailing) {
                        throw new OutOfMemoryError("planted");
                    }
                })
                .start(store);
        victim = new RawClient(faulty);
    }

    @AfterEach
    void stopFaultyServer() {
        victim.close();
        faulty.close();
        log.setLevel(null);
    }

    @Test
    void aWatchEndsOrHasNoGap() throws Exception {
        failEachStep(RawClient.WATCH, stream -> {
            stream.send(1, Fields.of(1, name()));
            assertThat(next(stream).flag(4)).as("refused").isFalse();
            List<Long> written = List.of(put(name(), ""), put(name(), LARGE), put(name(), ""));
            List<Long> seen = new ArrayList<>();
            while (seen.size() < written.size()) {
                next(stream)
                        .messages(11)
                        .forEach(event -> seen.add(event.message(2).number(3)));
                assertThat(seen).isEqualTo(written.subList(0, seen.size()));
            }
        });
    }

    @Test
    void renewalsEndOrAreAllAnswered() throws Exception {
        List<Long> leases = List.of(grant(), grant(), grant());
        failEachStep(RawClient.KEEP_ALIVE, stream -> {
            leases.forEach(lease -> stream.send(1, lease));
            stream.halfClose();
            leases.forEach(lease -> assertThat(next(stream).number(2)).isEqualTo(lease));
            stream.end();
        });
    }

    @Test
    void anObserverEndsOrSeesEachValue() throws Exception {
        failEachStep(RawClient.OBSERVE, stream -> {
            put(name() + "/1", "first");
            stream.send(1, name());
            assertThat(next(stream).message(2).text(5)).isEqualTo("first");
            List<String> values = List.of("second", LARGE, "last");
            values.forEach(value -> put(name() + "/1", value));
            values.forEach(value -> assertThat(next(stream).message(2).text(5)).isEqualTo(value));
        });
    }

    @Test
    void aReadAndAWriteEnd() throws Exception {
        put("large", LARGE);
        failEachStep(RawClient.RANGE, call -> assertLarge(call.send(1, "large", 2, "largf")));
        failEachStep(RawClient.PUT, call -> assertLarge(call.send(1, "large", 2, LARGE, 4, true)));
    }

    private static void assertLarge(RawClient.Exchange call) {
        assertThat(next(call.halfClose()).message(2).text(5)).isEqualTo(LARGE);
        call.end();
    }

    @Test
    void aWaiterEndsOrGetsItsLock() throws Exception {
        long lease = grant();
        failEachStep(RawClient.LOCK, call -> {
            put(name() + "/holder", "");
            call.send(1, name(), 2, lease).halfClose();
            call.request();
            while (count(name()) < 2 && !call.ended.isDone()) {
                Thread.onSpinWait();
            }
            long released = client.call(RawClient.DELETE, 1, name() + "/holder").revision();
            assertThat(next(call).revision()).isGreaterThanOrEqualTo(released);
            call.end();
        });
    }

    private String name() {
        return "round" + round;
    }

    private static Fields next(RawClient.Exchange call) {
        Object taken = call.take();
        if (taken instanceof Fields response) {
            return response;
        }
        assertThat((String) taken).matches("(UNAVAILABLE|INTERNAL): .*");
        throw new Ended();
    }

    private void failEachStep(String method, Consumer<RawClient.Exchange> scene) throws Exception {
        int ends = 0;
        for (int burst : BURSTS) {
            for (int step = 1; step == 1 || steps.get() >= step - 1; step++) {
                round++;
                steps.set(0);
                firstFailing = step;
                lastFailing = step + burst - 1;
                RawClient.Exchange call = victim.open(method);
                try {
                    scene.accept(call);
                } catch (Ended expected) {
                    ends++;
                }
                call.cancel();
                Await.until(() -> faulty.calls() == 0);
                lastFailing = 0;
            }
        }
        assertThat(ends).isGreaterThan(5);
    }
}
