package dev.coracle.store.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException.Kind;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Grants, renewals and the end of leases. */
class LeasesModelTest {
    private final Applying store = new Applying();

    private void age(long id, long stamp, long millis) {
        store.apply(new Request.Age(List.of(new Request.Aging(id, stamp, millis))));
    }

    @Test
    void theEndOfALeaseDeletesItsKeysInOneRevisionAndInTheirOrder() {
        long lease = store.grant(1000);
        for (String key : List.of("c", "a", "left", "b")) {
            store.write(Op.put(key, "").withLease(lease));
        }
        store.write(Op.put("left", "without a lease"));

        store.apply(new Request.Revoke(lease));

        assertThat(store.last.events())
                .map(event -> event.entry().key().toStringUtf8() + event.revision())
                .containsExactly("a7", "b7", "c7");
        assertThat(store.keys(Op.get(Span.all()))).containsExactly("left");
        assertThat(store.refusal(new Request.Renew(lease))).isEqualTo(Kind.LEASE_NOT_FOUND);
    }

    @Test
    void timeCountsOnlyAgainstTheCommandThatItWasMeasuredFrom() {
        long lease = store.grant(1000);
        long granted = store.index;
        store.apply(new Request.Renew(lease));
        long renewed = store.index;

        age(lease, granted, 5000);
        assertThat(store.state.lease(lease).leftMillis()).isEqualTo(1000);

        age(lease, renewed, 600);
        long aged = store.index;
        age(lease, renewed, 600);
        age(lease, aged, Long.MIN_VALUE);
        assertThat(store.state.lease(lease).leftMillis()).isEqualTo(400);

        age(lease, aged, 400);
        assertThat(store.state.leases()).isEmpty();
    }

    @Test
    void aKeysOwnLeaseEndsWhenTheKeyLeavesIt() {
        Duration hour = Duration.ofHours(1);
        store.write(Op.put("a", "1").withTtl(hour), Op.put("b", "1").withTtl(hour));
        store.write(Op.put("a", "2").withTtl(hour));
        assertThat(store.state.leases()).hasSize(2);

        store.write(Op.put("a", "3"), Op.delete(Span.of("b")));
        assertThat(store.state.leases()).isEmpty();
        assertThat(store.state.liveBytes()).isEqualTo(152);
    }

    @Test
    void idsAndTimesAreChecked() {
        store.apply(new Request.Grant(-5, StoreRequestValidator.MAX_TTL_MILLIS));

        assertThat(store.refusal(new Request.Grant(-5, 1))).isEqualTo(Kind.LEASE_EXISTS);
        assertThat(store.refusal(new Request.Grant(0, StoreRequestValidator.MAX_TTL_MILLIS + 1)))
                .isEqualTo(Kind.TTL_TOO_LARGE);
        assertThat(store.refusal(new Request.Grant(0, 0))).isEqualTo(Kind.INVALID);
        assertThat(store.refusal(Op.put("a", "").withLease(-5).withTtl(Duration.ofNanos(1))))
                .isEqualTo(Kind.LEASE_GIVEN);
        assertThat(store.grant(1)).isPositive();
    }
}
