package dev.coracle.store.internal.member;

import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The heap that each member stated last, learners included. One that is down keeps it, since it must hold the state when it
 * returns. One that is removed, or whose version states none, does not count. Thread-safe.
 */
final class MemberHeaps {
    private final long self;
    private final Heap own;
    private final boolean hosted;

    /** Has every member that was asked, also without an answer. */
    private final Map<Long, Heap> stated = new HashMap<>();

    private long sessionBytes;
    private long newestRound = -1;

    MemberHeaps(long self, Heap own, boolean hosted) {
        this.self = self;
        this.own = own;
        this.hosted = hosted;
    }

    /** @param round rises with each question; one that has waited for a silent member may end after a later one */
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
                // In whole MiB, so that the limit does not move with each command.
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
