package dev.coracle.store.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupCounts;
import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.node.Vitals;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberHeapSizesTest {
    private static final Heap OWN = new Heap(1 << 30, true, 0);
    private static final Heap OTHER = new Heap(1 << 20, false, 0);
    private static final List<Member> MEMBERS = List.of(Member.voter(1, "a:1"), Member.voter(2, "b:1"));

    private final MemberHeapSizes heaps = new MemberHeapSizes(1, OWN, false);

    private void note(long round, String silence, Heap heap) {
        MemberReport report = new MemberReport(
                MEMBERS.get(1),
                silence,
                "",
                0,
                0,
                Duration.ZERO,
                0,
                0,
                0,
                0,
                0,
                List.of(),
                "",
                Vitals.UNKNOWN,
                false,
                0,
                List.of(),
                0,
                heap,
                0,
                List.of(),
                GroupCounts.UNKNOWN,
                List.of(),
                11,
                Duration.ZERO,
                11);
        heaps.note(round, List.of(report));
    }

    private List<Heap> known() {
        return heaps.budgets(MEMBERS).stream().map(HeapBudget::heap).toList();
    }

    @Test
    void aSilentMemberCountsAsAskedAndKeepsWhatItStated() {
        assertThat(heaps.hasAsked(MEMBERS)).isFalse();
        note(0, "down", Heap.UNKNOWN);
        assertThat(heaps.hasAsked(MEMBERS)).isTrue();
        assertThat(known()).containsExactly(OWN);

        note(1, "", OTHER);
        note(2, "down", Heap.UNKNOWN);
        assertThat(known()).containsExactly(OWN, OTHER);
    }

    @Test
    void aVersionThatStatesNoHeapDoesNotCountAndALateRoundChangesNothing() {
        note(0, "", OTHER);
        note(2, "", Heap.UNKNOWN);
        note(1, "", OTHER);
        assertThat(known()).containsExactly(OWN);
    }
}
