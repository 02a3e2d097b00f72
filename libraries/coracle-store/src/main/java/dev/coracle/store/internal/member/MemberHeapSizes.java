package dev.coracle.store.internal.member;

import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers the heap size that each member, including learners, last reported. A member that is down still counts,
 * since it must hold the state when it returns. Removed members, and those whose version reports no heap size, do not
 * count. Thread-safe.
 */
final class MemberHeapSizes {
    private final long self;
    private final Heap own;
    private final boolean hosted;

    /**
     * The reported heap size of each member that has been asked, by member ID. The value is {@code Heap.UNKNOWN} if the
     * member has never responded.
     */
    private final Map<Long, Heap> stated = new HashMap<>();

    private long sessionBytes;
    private long newestRound = -1;

    MemberHeapSizes(long self, Heap own, boolean hosted) {
        this.self = self;
        this.own = own;
        this.hosted = hosted;
    }

    /**
     * Records the members' reports, unless those of a later round have already arrived.
     *
     * @param round the sequence number of the request; a round that waited for an unresponsive member may finish after
     *     a later one
     */
    synchronized void note(long round, List<MemberReport> reports) {
        if (round < newestRound) {
            return;
        }
        newestRound = round;
        Map<Long, Heap> before = new HashMap<>(stated);
        stated.clear();
        for (MemberReport report : reports) {
            long id = report.member().id();
            stated.put(id, report.isRunning() ? report.heap() : before.getOrDefault(id, Heap.UNKNOWN));
            if (id == self) {
                // The store's size limit depends on the memory used by client sessions. Round that down to whole MiB,
                // so that the limit does not change with each command.
                sessionBytes = report.sessionBytes() >> 20 << 20;
            }
        }
    }

    synchronized boolean hasAsked(List<Member> members) {
        return members.stream().allMatch(member -> member.id() == self || stated.containsKey(member.id()));
    }

    synchronized List<HeapBudget> budgets(List<Member> members) {
        List<HeapBudget> budgets = new ArrayList<>();
        for (Member member : members) {
            Heap heap = member.id() == self ? own : stated.getOrDefault(member.id(), Heap.UNKNOWN);
            if (heap.isKnown()) {
                budgets.add(new HeapBudget(member.id(), heap, sessionBytes, members.size() == 1, hosted));
            }
        }
        return List.copyOf(budgets);
    }
}
