package dev.coracle.internal.assembly.member;

import dev.coracle.Member;
import dev.coracle.RaftListener;
import dev.coracle.StopReason;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Notifies the application's {@link RaftListener}s on a dedicated worker. Only the difference from the last notified
 * state is reported, so events do not queue up behind a slow listener. Does nothing without listeners.
 */
final class ListenerNotifier {
    private final MemberLifecycle lifecycle;
    private final World.Worker retryWorker;
    private final MemberTiming timing;
    private final MemberLogger log;
    private final List<RaftListener> listeners;
    private final World.@Nullable Worker worker;
    private final AtomicBoolean scheduled = new AtomicBoolean();

    private volatile @Nullable MembershipAndLeaderTracker view;

    /**
     * The term in which this member is the leader, as last reported by the node's loop, or 0 if it is not the leader.
     */
    private volatile long leadingTerm;

    /**
     * The last term in which this member was the leader and had applied all entries that were committed in earlier
     * terms.
     */
    private volatile long readyTerm;

    // The state that the listeners were last told. Accessed only by the worker thread.
    private long notifiedTerm;
    private Optional<Member> notifiedLeader = Optional.empty();
    private List<Member> notifiedMembers = List.of();
    private boolean notifiedStop;

    ListenerNotifier(
            MemberLogger log,
            MemberLifecycle lifecycle,
            World.Worker retryWorker,
            MemberTiming timing,
            List<RaftListener> listeners,
            World.Threads threads,
            String name) {
        this.lifecycle = lifecycle;
        this.retryWorker = retryWorker;
        this.timing = timing;
        this.log = log;
        this.listeners = List.copyOf(listeners);
        this.worker = listeners.isEmpty()
                ? null
                : threads.forPurpose(World.Purpose.LISTENERS).worker(name);
    }

    /** Sets the view from which this notifier reads the current leader and members. */
    void watch(MembershipAndLeaderTracker members) {
        view = members;
    }

    /** Handles a change of leader, including a change to no known leader. */
    void leaderChanged(DeferredRaftNodeReference node, long leader, long term) {
        if (worker == null) {
            return;
        }
        leadingTerm = leader == node.id() ? term : 0;
        if (leadingTerm != 0) {
            awaitReady(node, term);
        }
        changed();
    }

    /**
     * Finds out when this leader has applied all entries of earlier terms, and then notifies the listeners. It does so
     * by retrying a linearizable read until the read succeeds. It gives up if this member is no longer the leader of
     * {@code term}.
     */
    private void awaitReady(DeferredRaftNodeReference node, long term) {
        RaftNode running = node.get();
        if (running == null || leadingTerm != term) {
            return;
        }
        running.read(timing.requestDeadlineNanos(), new Reply<>() {
            @Override
            public void done(Long index) {
                MembershipAndLeaderTracker current = view;
                if (current == null || current.refusal() == null) {
                    readyTerm = term;
                }
                changed();
            }

            @Override
            public void failed(Failure failure) {
                if (!lifecycle.hasStopped()) {
                    retryWorker.schedule(() -> awaitReady(node, term), timing.tickNanos());
                }
            }
        });
    }

    /** Schedules a notification of the listeners. May be called from any thread. */
    void changed() {
        if (worker != null && scheduled.compareAndSet(false, true)) {
            worker.execute(this::notifyListeners);
        }
    }

    private void notifyListeners() {
        scheduled.set(false);
        if (notifiedStop) {
            return;
        }
        StopReason stopReason = lifecycle.stopped().getNow(null);
        long term = leadingTerm;
        long gained = !lifecycle.hasStopped() && term == readyTerm ? term : 0;
        if (notifiedTerm != gained && notifiedTerm != 0) {
            long lost = notifiedTerm;
            fire(listener -> listener.onLeadershipLost(lost));
        }
        MembershipAndLeaderTracker current = stopReason == null ? view : null;
        Optional<Member> leader = current != null ? current.leaderMember() : Optional.empty();
        if (!leader.equals(notifiedLeader)) {
            notifiedLeader = leader;
            fire(listener -> listener.onLeaderChanged(leader));
        }
        if (notifiedTerm != gained) {
            notifiedTerm = gained;
            if (gained != 0) {
                fire(listener -> listener.onLeadershipGained(gained));
            }
        }
        List<Member> members = current != null ? current.members() : notifiedMembers;
        // Treat the leader as an ordinary voter, so that a leader change is not reported as a membership change.
        List<Member> normalized = members.stream()
                .map(member ->
                        member.role() == Member.Role.LEADER ? Member.voter(member.id(), member.address()) : member)
                .toList();
        if (!normalized.equals(notifiedMembers)) {
            notifiedMembers = normalized;
            fire(listener -> listener.onMembersChanged(members));
        }
        if (stopReason != null) {
            notifiedStop = true;
            fire(listener -> listener.onStopped(stopReason));
            close();
        }
    }

    private void close() {
        if (worker != null) {
            worker.close();
        }
    }

    private void fire(Consumer<RaftListener> event) {
        for (RaftListener listener : listeners) {
            try {
                ApplicationCodeInvoker.run(event, listener);
            } catch (ApplicationCodeInvoker.FailedException e) {
                e.log(log.named("a listener threw; the member continues"));
            }
        }
    }
}
