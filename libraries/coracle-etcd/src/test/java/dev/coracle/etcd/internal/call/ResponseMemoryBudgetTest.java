package dev.coracle.etcd.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResponseMemoryBudgetTest {
    private static final long ROOM = 64_000;

    private final ResponseMemoryBudget room = new ResponseMemoryBudget(ROOM);
    private final List<String> granted = new ArrayList<>();

    private ResponseMemoryBudget.Claim claim(ResponseMemoryBudget.Share share, String name, long size) {
        ResponseMemoryBudget.Claim claim = share.newClaim(() -> granted.add(name));
        claim.maybeReserve(size, true);
        return claim;
    }

    @Test
    void oneConnectionLeavesRoomForTheOthersAndForItsOwnWrites() {
        ResponseMemoryBudget.Share greedy = room.new Share();
        for (int i = 0; i < 100; i++) {
            claim(greedy, "greedy", 1_000);
        }
        assertThat(claim(greedy, "greedy", 1_000).pressure()).isEqualTo(ResponseMemoryBudget.Pressure.LOW);
        assertThat(greedy.newClaim(() -> {}).maybeReserve(1_000, false)).isTrue();
        assertThat(claim(room.new Share(), "other", ROOM / 3).isHeld()).isTrue();
    }

    @Test
    void manyConnectionsLeaveRoomForSmallerResponses() {
        ResponseMemoryBudget.Claim first = claim(room.new Share(), "first", 1_000);
        for (int i = 0; i < 100; i++) {
            claim(room.new Share(), "large", 1_000);
        }
        assertThat(first.pressure()).isEqualTo(ResponseMemoryBudget.Pressure.HIGH);
        assertThat(claim(room.new Share(), "small", 500).isHeld()).isTrue();
    }

    @Test
    void aConnectionThatHasLostACallGoesLast() {
        ResponseMemoryBudget.Share stalled = room.new Share();
        ResponseMemoryBudget.Claim unread = claim(stalled, "unread", ROOM / 2);
        claim(stalled, "stalled", ROOM / 2);
        ResponseMemoryBudget.Claim healthy = claim(room.new Share(), "healthy", ROOM / 2);
        unread.blame();
        unread.release();
        healthy.release();
        assertThat(granted).containsExactly("healthy", "stalled");
    }

    @Test
    void roomPassesToThoseThatStillWaitInTheirOrder() {
        ResponseMemoryBudget.Claim holder = claim(room.new Share(), "holder", 2 * ROOM);
        assertThat(holder.isHeld())
                .as("a response of any size, while it is alone")
                .isTrue();
        claim(room.new Share(), "gone", ROOM / 2).release();
        ResponseMemoryBudget.Claim second = claim(room.new Share(), "second", ROOM / 2);
        claim(room.new Share(), "third", ROOM / 2);
        holder.release();
        assertThat(granted).containsExactly("second");
        assertThat(second.maybeReserve(ROOM / 2 + 1, true)).isTrue();
        second.release();
        assertThat(granted).containsExactly("second", "third");
    }
}
