package dev.coracle.etcd;

import static dev.coracle.etcd.RawClient.RANGE;
import static dev.coracle.etcd.RawClient.WATCH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.etcd.internal.call.Limits;
import dev.coracle.store.Hold;
import org.junit.jupiter.api.Test;

class LimitsTest extends Served {
    private static final String TOO_MANY = "RESOURCE_EXHAUSTED: etcdserver: too many requests";
    private static final int MANY = 100;
    private static final long ROOMY = 1L << 30;

    @Test
    void aConnectionBeyondTheLimitIsClosedUntilAnotherEnds() throws Exception {
        serve(settings -> settings.limits(new Limits(1, MANY, MANY, MANY, ROOMY)));
        put("k", "v");
        assertThat(readOnNewConnection()).startsWith("UNAVAILABLE");
        client.close();
        Members.until(() -> readOnNewConnection().startsWith("OK"));
    }

    private String readOnNewConnection() {
        try (RawClient other = new RawClient(server)) {
            return other.failure(RANGE, 1, "k");
        }
    }

    @Test
    void aCallBeyondTheLimitIsRefusedUntilAnotherEnds() throws Exception {
        serve(settings -> settings.limits(new Limits(MANY, 1, MANY, MANY, ROOMY)));
        Hold hold = store.lock("held").acquire();
        RawClient.Exchange waiter = client.begin(RawClient.LOCK, 1, "held");
        assertThat(client.failure(RANGE, 1, "k")).isEqualTo(TOO_MANY);
        waiter.cancel();
        Members.until(() -> client.failure(RANGE, 1, "k").startsWith("OK"));
        hold.close();
    }

    @Test
    void streamsAndWatchesBeyondTheLimitsAreRefusedUntilOthersEnd() throws Exception {
        serve(settings -> settings.limits(new Limits(MANY, MANY, 1, 1, ROOMY)));
        Fields create = Fields.of(1, "k");
        RawClient.Exchange stream = client.open(WATCH).send(1, create);
        assertThat(stream.next().flag(4)).isFalse();
        assertThat(stream.send(1, create).next().text(6)).isEqualTo("etcdserver: too many requests");
        assertThat(client.failure(WATCH, 1, create)).isEqualTo(TOO_MANY);
        stream.cancel();
        assertThat(client.open(WATCH).send(1, create).next().flag(4)).isFalse();
    }

    @Test
    void largeResponsesAreDroppedWhileEarlierOnesAreNotTaken() throws Exception {
        serve(settings -> settings.limits(new Limits(MANY, MANY, MANY, MANY, 1 << 20)));
        for (int i = 0; i < 20; i++) {
            put("big/" + i, "v".repeat(1_000_000));
        }
        RawClient.Exchange stalled = client.begin(RANGE, 1, "big/", 2, "big0");
        Members.until(() -> client.failure(RANGE, 1, "big/1").contains("dropped"));
        assertThat(client.failure(RANGE, 1, "small")).startsWith("OK");
        stalled.cancel();
        Members.until(() -> client.failure(RANGE, 1, "big/1").startsWith("OK"));
    }
}
