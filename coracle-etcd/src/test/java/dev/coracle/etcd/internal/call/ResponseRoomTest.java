package dev.coracle.etcd.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResponseRoomTest {
    private static final long ROOM = 64_000;

    private final ResponseRoom room = new ResponseRoom(ROOM);
    private final List<String> granted = new ArrayList<>();

    private ResponseRoom.Claim claim(ResponseRoom.Share share, String name, long size) {
        ResponseRoom.Claim claim = share.newClaim(() -> granted.add(name));
        claim.maybeReserve(size, true);
        return claim;
    }

    @Test
    void oneConnectionLeavesRoomForTheOthersAndForItsOwnWrites() {
        ResponseRoom.Share greedy = room.new Share();
        for (int i = 0; i < 100; i++) {
            claim(greedy, "greedy", 1_000);
        }
        assertThat(claim(greedy, "greedy", 1_000).pressure()).isEqualTo(ResponseRoom.Pressure.LOW);
        assertThat(greedy.newClaim(() -> {}).maybeReserve(1_000, false)).isTrue();
        assertThat(claim(room.new Share(), "other", ROOM / 3).isHeld()).isTrue();
    }

    @Test
    void manyConnectionsLeaveRoomForSmallerResponses() {
        ResponseRoom.Claim first = claim(room.new Share(), "first", 1_000);
        for (int i = 0; i < 100; i++) {
            claim(room.new Share(), "large", 1_000);
        }
        assertThat(first.pressure()).isEqualTo(ResponseRoom.Pressure.HIGH);
        assertThat(claim(room.new Share(), "small", 500).isHeld()).isTrue();
    }

    @Test
    void aConnectionThatHasLostACallGoesLast() {
        ResponseRoom.Share stalled = room.new Share();
        ResponseRoom.Claim unread = claim(stalled, "unread", ROOM / 2);
        claim(stalled, "stalled", ROOM / 2);
        ResponseRoom.Claim healthy = claim(room.new Share(), "healthy", ROOM / 2);
        unread.blame();
        unread.release();
        healthy.release();
        assertThat(granted).containsExactly("healthy", "stalled");
    }

    @Test
    void roomPassesToThoseThatStillWaitInTheirOrder() {
        ResponseRoom.Claim holder = claim(room.new Share(), "holder", 2 * ROOM);
        assertThat(holder.isHeld())
                .as("a response of any size, while it is alone")
                .isTrue();
        claim(room.new Share(), "gone", ROOM / 2).release();
        ResponseRoom.Claim second = claim(room.new Share(), "second", ROOM / 2);
        claim(room.new Share(), "third", ROOM / 2);
        holder.release();
        assertThat(granted).containsExactly("second");
        assertThat(second.maybeReserve(ROOM / 2 + 1, true)).isTrue();
        second.release();
        assertThat(granted).containsExactly("second", "third");
    }
}
