package dev.coracle.internal.membership;

import dev.coracle.Caller;
import dev.coracle.World;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.RelayedRequest;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Replica;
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
 * Looks for the other members as long as no leader is known: at the addresses that the start named, and where they were
 * last. So a cluster whose members have all moved finds itself. And a member asks those that answer to have the leader note
 * where it listens, from which it learns, too, that it was removed while it was down.
 */
public final class LeaderSearch {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** How many election timeouts without a leader pass between two searches. */
    private static final int PAUSE = 3;

    /** After how long without a leader an operator is warned for the first time; then after twice as long, up to a limit. */
    private static final long FIRST_WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long MAX_WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final DataDirectory directory;
    private final Contacts contacts;
    private final MemberView view;
    private final Departure departure;
    private final Caller caller;
    private final World.Worker worker;
    private final Timing timing;

    /** Addresses that the start named, whatever the directory remembers. */
    private final List<String> named;

    private final AtomicBoolean reporting = new AtomicBoolean();

    /** How many looks in a row found no leader. The worker's. */
    private int without;

    /** Since when there is no leader, and when that is logged next. The worker's. */
    private long sinceNanos;

    private long warningNanos;
    private long warningPauseNanos;

    public LeaderSearch(
            NodeSlot node,
            Replica<?, ?> replica,
            DataDirectory directory,
            Contacts contacts,
            MemberView view,
            Departure departure,
            Caller caller,
            World.Worker worker,
            Timing timing,
            List<String> named) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.contacts = contacts;
        this.view = view;
        this.departure = departure;
        this.caller = caller;
        this.worker = worker;
        this.timing = timing;
        this.named = named;
    }

    /** Looks now and then, until the node ends. */
    void watch() {
        if (node.hasStopped()) {
            return;
        }
        if (node.leader() != RawNode.NONE) {
            without = 0;
        } else {
            if (without == 0) {
                sinceNanos = timing.nanoTime();
                warningPauseNanos = FIRST_WARNING_NANOS;
                warningNanos = sinceNanos + warningPauseNanos;
            }
            if (without++ % PAUSE == 0) {
                search();
            }
        }
        worker.schedule(this::watch, timing.electionNanos());
    }

    private void search() {
        Set<String> addresses = new LinkedHashSet<>(view.otherAddresses());
        addresses.addAll(named);
        addresses.remove(directory.member().address());
        Map<String, CompletableFuture<Long>> answers = new LinkedHashMap<>();
        addresses.forEach(address -> answers.put(address, contacts.memberAt(address)));
        CompletableFuture<?> all = CompletableFuture.allOf(answers.values().toArray(CompletableFuture[]::new));
        var unused = all.thenRun(() -> worker.execute(() -> warn(found(answers))));
        // A silent address must not delay the use of those that have answered.
        worker.schedule(
                () -> {
                    if (!all.isDone()) {
                        found(answers);
                    }
                },
                StaggeredCalls.STEP_NANOS);
    }

    /** Uses the answers that have come so far; returns the members that gave them. */
    private Set<Long> found(Map<String, CompletableFuture<Long>> answers) {
        List<String> answering = new ArrayList<>();
        Set<Long> known = new LinkedHashSet<>();
        answers.forEach((address, answer) -> {
            long member = answer.getNow(RawNode.NONE);
            if (member != RawNode.NONE && member != node.id()) {
                answering.add(address);
                // Those that are where they were come first.
                if (known.add(member)) {
                    contacts.learnFromMember(member, address);
                }
            }
        });
        boolean isMember = replica.membership().table().member(node.id()) != null;
        if (isMember && !answering.isEmpty() && node.leader() == RawNode.NONE && reporting.compareAndSet(false, true)) {
            ClusterFile file = directory.member();
            var unused = RelayedRequest.begin(
                            caller,
                            worker,
                            timing.clock(),
                            answering,
                            new AnnounceTask(file.id(), file.address(), file.incarnation()),
                            timing.requestDeadlineNanos())
                    .whenComplete((done, failure) -> reported(failure));
        }
        return known;
    }

    /** Says now and then that there is no leader, and which voters do not answer. */
    private void warn(Set<Long> answering) {
        long now = timing.nanoTime();
        if (without == 0 || node.leader() != RawNode.NONE || now - warningNanos < 0) {
            return;
        }
        warningPauseNanos = Math.min(2 * warningPauseNanos, MAX_WARNING_PAUSE_NANOS);
        warningNanos = now + warningPauseNanos;
        String silent = replica.membership().configuration().voters().stream()
                .filter(voter -> voter != node.id() && !answering.contains(voter))
                .map(voter -> Ids.nameOf(voter) + " at " + contacts.addressOf(voter))
                .collect(Collectors.joining(", "));
        LOG.warn(
                "{} has known no leader for {} s, and takes no writes: {}",
                Ids.nameOf(node.id()),
                TimeUnit.NANOSECONDS.toSeconds(now - sinceNanos),
                silent.isEmpty()
                        ? "all voters answer; if this lasts, their clocks or disks may be too slow for elections"
                        : "no answer from " + silent + ". A majority of the voters must run and reach each other");
    }

    private void reported(@Nullable Throwable failure) {
        reporting.set(false);
        String text = failure == null ? "" : String.valueOf(failure.getMessage());
        if (text.endsWith(AnnounceTask.noMember(node.id()))) {
            departure.forgotten(text);
        }
    }
}
