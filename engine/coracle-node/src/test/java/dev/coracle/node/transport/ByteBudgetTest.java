package dev.coracle.node.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ByteBudgetTest {
    private static final int ITEM = 1 << 20;

    private final ByteBudget budget = new ByteBudget(16 * ITEM);
    private final List<String> woken = new ArrayList<>();

    private ByteBudget.Share open(String name) {
        return budget.open(ITEM, () -> woken.add(name));
    }

    private static int takeAll(ByteBudget.Share share) {
        int count = 0;
        while (share.tryTake(ITEM)) {
            count++;
        }
        return count;
    }

    @Test
    void aShareGetsAQuarterOfWhatTheOthersLeaveButAtLeastOneItem() {
        List<Integer> taken = new ArrayList<>();
        for (int i = 0; i < 11; i++) {
            taken.add(takeAll(open("any")));
        }

        assertThat(taken).isEqualTo(List.of(4, 3, 2, 1, 1, 1, 1, 1, 1, 1, 0));
        assertThat(open("small").tryTake(1_000)).isTrue();
    }

    @Test
    void freedRoomGoesToTheSharesThatWaitInTheirOrder() {
        ByteBudget.Share busy = open("busy");
        ByteBudget.Share closed = open("closed");
        ByteBudget.Share first = open("first");
        ByteBudget.Share second = open("second");
        busy.take(16 * ITEM);
        assertThat(closed.takeOrWait(ITEM)).isFalse();
        assertThat(first.takeOrWait(ITEM)).isFalse();
        assertThat(second.takeOrWait(ITEM)).isFalse();
        closed.close();

        busy.release(ITEM);
        assertThat(woken).isEqualTo(List.of("first"));
        assertThat(open("late").tryTake(ITEM)).isFalse();

        first.releaseReserved();
        assertThat(woken).isEqualTo(List.of("first", "second"));
        assertThat(second.takeOrWait(ITEM / 2)).isTrue();
        assertThat(budget.used()).isEqualTo(15 * ITEM + ITEM / 2);
    }

    @Test
    void aClosedShareCountsNothing() {
        ByteBudget.Share share = open("closed");
        share.take(ITEM);

        share.close();
        share.release(ITEM);
        share.take(2 * ITEM);

        assertThat(budget.used()).isEqualTo(0);
    }

    @Test
    void hangingSharesBlockTheOthersOnlyAtFourTimesTheSize() {
        int admitted = 0;
        for (ByteBudget.Share share = open("any"); share.takeOrWait(ITEM); share = open("waiting")) {
            share.setHanging(true);
            admitted++;
        }

        assertThat(admitted).isEqualTo(64);
        assertThat(woken).isEmpty();
    }
}
