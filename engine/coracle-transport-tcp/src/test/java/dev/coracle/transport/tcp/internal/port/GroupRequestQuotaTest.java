package dev.coracle.transport.tcp.internal.port;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GroupRequestQuotaTest {
    private static final int LIMIT = 8_000;

    private int open;

    /** Returns how many requests a new group gets, if none of them ends. */
    private int flood() {
        GroupRequestQuota share = new GroupRequestQuota();
        int before = open;
        while (open < LIMIT && share.maybeTake(0, LIMIT - open, LIMIT, 0, 0)) {
            open++;
        }
        return open - before;
    }

    @Test
    void oneGroupGetsThreeQuarters() {
        assertThat(flood()).isEqualTo(LIMIT * 3 / 4);
    }

    @Test
    void eightGroupsThatKeepTheirRequestsLeaveRoomForManyOthers() {
        for (int i = 0; i < 8; i++) {
            flood();
        }
        assertThat(LIMIT - open).isGreaterThan(LIMIT / 10);
        for (int i = 0; i < 16; i++) {
            assertThat(flood()).isGreaterThan(10);
        }
    }
}
