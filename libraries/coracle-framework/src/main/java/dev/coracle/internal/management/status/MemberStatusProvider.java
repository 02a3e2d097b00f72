package dev.coracle.internal.management.status;

import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftStatus;
import dev.coracle.Usage;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.local.GroupStorage;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.version.MemberVersionProvider;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.host.NodeProgress;
import dev.coracle.node.text.Warnings;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Status;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Collects a member's status, and its report for operators. */
public final class MemberStatusProvider {
    /** How long a member that has never been ready counts as starting. After that, its reason is a problem. */
    private static final Duration STARTUP = Duration.ofSeconds(30);

    private final DeferredRaftNodeReference node;
    private final MembershipAndLeaderTracker view;
    private final GroupStorage storage;
    private final GroupAddressBook contacts;
    private final MemberEventCounters counters;
    private final SnapshotTransferTracker transfers;
    private final List<Supplier<List<String>>> warnings;
    private final Supplier<List<String>> advice;
    private final Supplier<List<Usage>> usage;
    private final Supplier<HostedGroupsStatus> groups;
    private final BooleanSupplier lacksVote;

    /**
     * Supplies the reason why the member is not ready because of its effects, or the empty string if there is no such
     * reason.
     */
    private final Supplier<String> effectsReason;

    private final Heap heap;
    private final LongSupplier sessionBytes;
    private final MemberTiming timing;
    private final MemberVersionProvider versions;
    private final long createdNanos;

    public MemberStatusProvider(
            DeferredRaftNodeReference node,
            MembershipAndLeaderTracker view,
            GroupStorage storage,
            GroupAddressBook contacts,
            MemberEventCounters counters,
            SnapshotTransferTracker transfers,
            List<Supplier<List<String>>> warnings,
            Supplier<List<String>> advice,
            Supplier<List<Usage>> usage,
            Supplier<HostedGroupsStatus> groups,
            BooleanSupplier lacksVote,
            Supplier<String> effectsReason,
            Heap heap,
            LongSupplier sessionBytes,
            MemberTiming timing,
            MemberVersionProvider versions) {
        this.node = node;
        this.view = view;
        this.storage = storage;
        this.contacts = contacts;
        this.counters = counters;
        this.transfers = transfers;
        this.warnings = warnings;
        this.advice = advice;
        this.usage = usage;
        this.groups = groups;
        this.lacksVote = lacksVote;
        this.effectsReason = effectsReason;
        this.heap = heap;
        this.sessionBytes = sessionBytes;
        this.timing = timing;
        this.versions = versions;
        createdNanos = timing.nanoTime();
    }

    public void status(long deadlineNanos, Reply<RaftStatus> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
            return;
        }
        running.status(deadlineNanos, ReplyCallbackFactory.onDone(reply, status -> {
            Status raft = status.raft();
            RaftStatus own = new RaftStatus(
                    node.id(),
                    raft.softState().role(),
                    raft.hardState().term(),
                    raft.hardState().vote(),
                    raft.softState().leader(),
                    raft.hardState().commit(),
                    raft.applied(),
                    status.firstIndex(),
                    status.lastIndex(),
                    status.snapshot().index(),
                    status.syncs(),
                    raft.configuration(),
                    raft.progress(),
                    view.members(),
                    Warnings.join(Stream.concat(warnings.stream().map(Supplier::get), Stream.of(status.warnings()))),
                    counters.activity(status, unreadyReason(status)));
            groups.get().addTo(own, deadlineNanos, reply);
        }));
    }

    /**
     * Returns why the member is not ready, or the empty string if it is ready. A joining member is not ready until it
     * is a voter, because until then its cluster may not survive the loss of another voter.
     */
    private String unreadyReason(NodeStatus status) {
        String reason = status.unreadyReason().isEmpty() ? effectsReason.get() : status.unreadyReason();
        return reason.isEmpty() && lacksVote.getAsBoolean() ? "it has joined, and does not vote yet" : reason;
    }

    /** Returns Coracle's version, or an empty string if the classes do not come from a jar. */
    public static String libraryVersion() {
        Module module = MemberStatusProvider.class.getModule();
        return module.isNamed()
                ? module.getDescriptor().rawVersion().orElse("")
                : Objects.requireNonNullElse(
                        MemberStatusProvider.class.getPackage().getImplementationVersion(), "");
    }

    /** Builds this member's report. May block, because it queries the free disk space. */
    public MemberReport report(RaftStatus status) {
        RaftNode running = node.get();
        boolean isStarting = !status.isReady()
                && timing.nanoTime() - createdNanos < STARTUP.toNanos()
                && (running == null
                        || !NodeProgress.hasKeptUp(running)
                        || groups.get().isStarting());
        Member self = status.members().stream()
                .filter(member -> member.id() == node.id())
                .findFirst()
                .orElseGet(() -> Member.voter(node.id(), contacts.ownAddress()));
        return MemberStatusRpc.of(
                self,
                status,
                isStarting,
                libraryVersion(),
                versions,
                leaderFor(),
                storage.usableBytes(),
                transfers.transfers(),
                heap,
                sessionBytes.getAsLong(),
                Stream.concat(usage().stream(), groups.get().usage().stream()).toList(),
                groups.get().counts(),
                advice.get());
    }

    /** Returns the size of this member's state relative to its limits. Does not block. */
    public List<Usage> usage() {
        return usage.get();
    }

    /** Returns whether the member has no established leader, but its leader has just changed, as in an ordinary leadership transfer. */
    public boolean isBetweenLeaders(RaftStatus status) {
        return (status.leader() == RawNode.NONE
                        || WarningClassifier.hearsNoLeader(status.activity().unreadyReason()))
                && status.activity().leaderChanges() > 0
                && timing.nanoTime() - counters.leaderSinceNanos() < timing.electionNanos() / 2;
    }

    /** Returns the time since this member learned of the current leader. */
    private Duration leaderFor() {
        return node.leader() == RawNode.NONE
                ? Duration.ZERO
                : Duration.ofNanos(timing.nanoTime() - counters.leaderSinceNanos());
    }
}
