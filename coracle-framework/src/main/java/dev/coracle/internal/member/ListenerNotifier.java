package dev.coracle.internal.member;

import dev.coracle.Member;
import dev.coracle.RaftListener;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.settings.Timing;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells the application's {@link RaftListener}s what has changed since they were told last. So no news pile up while one of
 * them is busy. Has a worker of its own, and does nothing at all without listeners.
 */
final class ListenerNotifier {
    private final Lifecycle lifecycle;
    private final World.Worker retries;
    private final Timing timing;
    private final List<RaftListener> listeners;
    private final World.@Nullable Worker worker;
    private final AtomicBoolean planned = new AtomicBoolean();

    private volatile @Nullable MemberView view;

    /** The term in which this member leads, as the loop said last; 0 if it does not. */
    private volatile long leadingTerm;

    /** The last term in which this member led and had applied all that its predecessors had acknowledged. */
    private volatile long readyTerm;

    // What the listeners were told last. The worker's.
    private long toldTerm;
    private Optional<Member> toldLeader = Optional.empty();
    private List<Member> toldMembers = List.of();
    private boolean toldEnd;

    ListenerNotifier(
            Lifecycle lifecycle,
            World.Worker retries,
            Timing timing,
            List<RaftListener> listeners,
            World.Threads threads,
            String name) {
        this.lifecycle = lifecycle;
        this.retries = retries;
        this.timing = timing;
        this.listeners = List.copyOf(listeners);
        this.worker = listeners.isEmpty() ? null : threads.worker(name);
    }

    /** Sets where the leader and the members are read from. A start may fail before that. */
    void watch(MemberView members) {
        view = members;
    }

    /** Another node leads, or none is known to. */
    void leaderChanged(NodeSlot node, long leader, long term) {
        if (worker == null) {
            return;
        }
        leadingTerm = leader == node.id() ? term : 0;
        if (leadingTerm != 0) {
            awaitReady(node, term);
        }
        changed();
    }

    /** Asks the node, until it has applied what was acknowledged before the term, or leads in it no more. */
    private void awaitReady(NodeSlot node, long term) {
        RaftNode running = node.get();
        if (running == null || leadingTerm != term) {
            return;
        }
        running.read(timing.requestDeadlineNanos(), new Reply<>() {
            @Override
            public void done(Long index) {
                readyTerm = term;
                changed();
            }

            @Override
            public void failed(Failure failure) {
                if (!lifecycle.hasStopped()) {
                    retries.schedule(() -> awaitReady(node, term), timing.tickNanos());
                }
            }
        });
    }

    /** Has the listeners told soon. Any thread may call. */
    void changed() {
        World.Worker told = worker;
        if (told != null && planned.compareAndSet(false, true)) {
            told.execute(this::tell);
        }
    }

    private void tell() {
        planned.set(false);
        if (toldEnd) {
            return;
        }
        StopReason end = lifecycle.stopped().getNow(null);
        long term = leadingTerm;
        long gained = !lifecycle.hasStopped() && term == readyTerm ? term : 0;
        if (toldTerm != gained && toldTerm != 0) {
            long lost = toldTerm;
            each(listener -> listener.onLeadershipLost(lost));
        }
        MemberView current = end == null ? view : null;
        Optional<Member> leader = current != null ? current.leaderMember() : Optional.empty();
        if (!leader.equals(toldLeader)) {
            toldLeader = leader;
            each(listener -> listener.onLeaderChanged(leader));
        }
        if (toldTerm != gained) {
            toldTerm = gained;
            if (gained != 0) {
                each(listener -> listener.onLeadershipGained(gained));
            }
        }
        List<Member> members = current != null ? current.members() : toldMembers;
        // That another one of them leads is news of its own.
        List<Member> alike = members.stream()
                .map(member ->
                        member.role() == Member.Role.LEADER ? Member.voter(member.id(), member.address()) : member)
                .toList();
        if (!alike.equals(toldMembers)) {
            toldMembers = alike;
            each(listener -> listener.onMembersChanged(members));
        }
        if (end != null) {
            toldEnd = true;
            each(listener -> listener.onStopped(end));
            close();
        }
    }

    private void close() {
        if (worker != null) {
            worker.close();
        }
    }

    private void each(Consumer<RaftListener> news) {
        for (RaftListener listener : listeners) {
            try {
                ApplicationCode.run(news, listener);
            } catch (ApplicationCode.FailedException e) {
                e.log("a listener threw; the member continues");
            }
        }
    }
}
