package dev.coracle.internal.management.membership;

import dev.coracle.StartException;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.StaggeredFailoverCaller;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches for the other members while there is no leader, by probing their configured and last known addresses. This
 * lets a cluster recover even if all members have changed their addresses. The search also sends this member's address
 * to the members that respond, and their replies reveal whether this member was removed while it was down.
 */
public final class PeerAddressRediscovery {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** The interval between searches for the other members, in election timeouts. */
    private static final int CHECKS_PER_SEARCH = 3;

    /** The time without a leader before the first warning. The interval then doubles, up to a limit. */
    private static final long FIRST_WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long MAX_WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final MembershipAndLeaderTracker view;
    private final MemberRemovalHandler removal;
    private final AddressAnnouncer announcer;
    private final World.Worker worker;
    private final MemberTiming timing;

    /**
     * The member addresses that were configured for this start. They may differ from the addresses stored in the data
     * directory.
     */
    private final List<String> configuredAddresses;

    private final AtomicBoolean announcing = new AtomicBoolean();

    /**
     * The number of consecutive checks that found no leader. This field and those below are accessed only by the worker
     * thread.
     */
    private int leaderlessChecks;

    private long leaderlessSinceNanos;

    private long nextWarningNanos;
    private long warningIntervalNanos;

    public PeerAddressRediscovery(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            DataDirectory directory,
            MemberAddressTracker contacts,
            MembershipAndLeaderTracker view,
            MemberRemovalHandler removal,
            AddressAnnouncer announcer,
            World.Worker worker,
            MemberTiming timing,
            List<String> configuredAddresses) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.contacts = contacts;
        this.view = view;
        this.removal = removal;
        this.announcer = announcer;
        this.worker = worker;
        this.timing = timing;
        this.configuredAddresses = configuredAddresses;
    }

    /** Checks for a leader once per election timeout, until the node stops. */
    void watch() {
        if (node.hasStopped()) {
            return;
        }
        if (node.leader() != RawNode.NONE) {
            leaderlessChecks = 0;
        } else {
            if (leaderlessChecks == 0) {
                leaderlessSinceNanos = timing.nanoTime();
                warningIntervalNanos = FIRST_WARNING_NANOS;
                nextWarningNanos = leaderlessSinceNanos + warningIntervalNanos;
            }
            if (leaderlessChecks++ % CHECKS_PER_SEARCH == 0) {
                search();
            }
        }
        worker.schedule(this::watch, timing.electionNanos());
    }

    private void search() {
        Set<String> addresses = new LinkedHashSet<>(view.otherAddresses());
        addresses.addAll(configuredAddresses);
        addresses.remove(directory.member().address());
        Map<String, CompletableFuture<Long>> responses = new LinkedHashMap<>();
        addresses.forEach(address -> responses.put(address, contacts.memberAt(address)));
        CompletableFuture<?> all = CompletableFuture.allOf(responses.values().toArray(CompletableFuture[]::new));
        var unused = all.thenRun(() -> worker.execute(() -> warn(processResponses(responses))));
        // Process the responses received so far, so that an unresponsive address does not delay the others.
        worker.schedule(
                () -> {
                    if (!all.isDone()) {
                        processResponses(responses);
                    }
                },
                StaggeredFailoverCaller.STEP_NANOS);
    }

    /** Processes the responses received so far, and returns the IDs of the members that responded. */
    private Set<Long> processResponses(Map<String, CompletableFuture<Long>> responses) {
        List<String> reachable = new ArrayList<>();
        Set<Long> known = new LinkedHashSet<>();
        responses.forEach((address, response) -> {
            long member = response.getNow(RawNode.NONE);
            if (member != RawNode.NONE && member != node.id()) {
                reachable.add(address);
                // If a member responds at several addresses, keep the first one, which is its last known address.
                if (known.add(member)) {
                    contacts.learnFromMember(member, address);
                }
            }
        });
        boolean isMember = replica.membership().table().member(node.id()) != null;
        if (isMember
                && !reachable.isEmpty()
                && node.leader() == RawNode.NONE
                && announcing.compareAndSet(false, true)) {
            ClusterIdentityFile file = directory.member();
            AnnounceAddressTask task = new AnnounceAddressTask(file.id(), file.address(), file.incarnation());
            var unused = announcer
                    .relay(task, reachable, timing.requestDeadlineNanos())
                    .whenComplete((done, failure) -> onAnnounced(failure));
        }
        return known;
    }

    /** Logs a rate-limited warning that there is no leader, naming the unreachable voters. */
    private void warn(Set<Long> reachable) {
        long now = timing.nanoTime();
        // Do not warn on a joining node. It knows no voters until it is added, and its startup reports what it is
        // waiting for.
        boolean joins = replica.membership().configuration().voters().isEmpty();
        if (joins || leaderlessChecks == 0 || node.leader() != RawNode.NONE || now - nextWarningNanos < 0) {
            return;
        }
        warningIntervalNanos = Math.min(2 * warningIntervalNanos, MAX_WARNING_INTERVAL_NANOS);
        nextWarningNanos = now + warningIntervalNanos;
        String unreachable = replica.membership().configuration().voters().stream()
                .filter(voter -> voter != node.id() && !reachable.contains(voter))
                .map(voter -> MemberIds.nameOf(voter) + " at " + contacts.addressOf(voter))
                .collect(Collectors.joining(", "));
        LOG.warn(
                "{} has had no leader for {} s, and cannot accept writes: {}",
                MemberIds.nameOf(node.id()),
                TimeUnit.NANOSECONDS.toSeconds(now - leaderlessSinceNanos),
                unreachable.isEmpty()
                        ? "all voters answer; if this persists, their clocks or disks may be too slow for elections"
                        : "no answer from " + unreachable + ". A majority of the voters must run and reach each other");
    }

    private void onAnnounced(@Nullable Throwable failure) {
        announcing.set(false);
        if (failure != null
                && RpcClientUtils.cause(failure) instanceof StartException refused
                && refused.reason() == Reason.NO_MEMBER) {
            removal.stopAsUnknown(String.valueOf(failure.getMessage()));
        }
    }
}
