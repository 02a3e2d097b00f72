package dev.coracle.internal.assembly.member;

import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.records.SchemaConflict;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.local.MemberSchema;
import dev.coracle.internal.requests.retry.CommandSchemaGate;
import dev.coracle.internal.requests.retry.FetchSchemaTask;
import dev.coracle.internal.requests.retry.RelayedRequest;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Transport;
import dev.coracle.node.host.NodeSnapshots;
import dev.coracle.raft.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds back a leader's messages until the member has compared its schema with the leader's. It does so for a member
 * without data, for each snapshot, and for each term of a leader whose commands and results are not known to be the
 * member's own. Thread-safe.
 *
 * <p>A mismatch stops a member without data. Any other member declines the leader's data for the rest of the term, and
 * keeps voting.
 */
final class LeaderSchemaCheck implements Transport.Inbound {
    /** The number of held messages from which only snapshots are kept. The leader repeats the others. */
    private static final int MAX_HELD = 16;

    private record Held(long group, Message message) {}

    /**
     * The outcome of the comparison with the leader of a term, which cannot change its schema within that term.
     *
     * @param declined why the member declines the leader's entries, or null
     */
    private record Verdict(
            long term,
            @Nullable SchemaConflict conflict,
            @Nullable String declined) {}

    private final RaftNode raft;
    private final Transport.Inbound node;
    private final BooleanSupplier hasData;
    private final MemberSchema schema;
    private final CommandSchemaGate gate;
    private final ProcessWideServices context;
    private final MemberLifecycle lifecycle;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final MemberLogger log;
    private volatile boolean admitted;
    private volatile Verdict verdict = new Verdict(0, null, null);
    private volatile boolean isHolding;

    // The following fields are guarded by this.
    private final List<Held> held = new ArrayList<>();
    private boolean asking;
    private int requests;

    LeaderSchemaCheck(
            RaftNode raft,
            BooleanSupplier hasData,
            MemberSchema schema,
            CommandSchemaGate gate,
            ProcessWideServices context,
            MemberResources resources) {
        this.raft = raft;
        this.hasData = hasData;
        this.schema = schema;
        this.gate = gate;
        this.context = context;
        node = raft.inbound();
        lifecycle = resources.lifecycle;
        worker = resources.worker;
        timing = resources.timing;
        log = resources.log;
    }

    @Override
    public boolean offer(long group, Message message) {
        if (passes(message)) {
            return node.offer(group, message);
        }
        boolean waits = awaitsSchema(message);
        boolean accepted = true;
        synchronized (this) {
            if (waits) {
                boolean isSnapshot = message instanceof Message.InstallSnapshot;
                boolean fits = held.size() < (isSnapshot ? 2 * MAX_HELD : MAX_HELD);
                accepted = fits ? held.add(new Held(group, message)) : !isSnapshot;
                isHolding = true;
            }
            // While a snapshot is held, the leader's heartbeats repeat a failed request.
            askAbout(message.from());
        }
        return waits ? accepted : deliver(group, message);
    }

    @Override
    public int offer(long group, List<Message> messages) {
        for (Message message : messages) {
            if (!passes(message)) {
                return Transport.Inbound.super.offer(group, messages);
            }
        }
        return node.offer(group, messages);
    }

    private boolean passes(Message message) {
        boolean isFromLeader = message instanceof Message.Append
                || message instanceof Message.Heartbeat
                || message instanceof Message.InstallSnapshot;
        Verdict known = verdict;
        return !isFromLeader
                || (!isHolding
                        && !awaitsSchema(message)
                        && (message.term() != known.term || (known.conflict == null && known.declined == null)));
    }

    private boolean awaitsSchema(Message message) {
        return message instanceof Message.InstallSnapshot
                || isNew()
                || (message.term() > verdict.term && !gate.agreesWith(message.from()));
    }

    /** Returns whether the member has no data, and has not compared its schema with a leader's. */
    boolean isNew() {
        if (!admitted && hasData.getAsBoolean()) {
            admitted = true;
        }
        return !admitted;
    }

    private boolean deliver(long group, Message message) {
        if (message instanceof Message.Append && message.term() == verdict.term) {
            SchemaConflict conflict = verdict.conflict;
            if (verdict.declined == null
                    && conflict != null
                    && message.entries().stream().anyMatch(entry -> gate.affects(conflict, entry))) {
                decline(message, schema.file().refusal(conflict.changes(), "the leader's commands"));
            }
            if (verdict.declined != null) {
                // Without a response, the leader keeps probing instead of sending snapshots.
                return true;
            }
        }
        return node.offer(group, message);
    }

    private synchronized void decline(Message message, String reason) {
        if (message.term() == verdict.term && verdict.declined == null) {
            String text = "this member declines its leader's data, and only votes, because " + reason;
            verdict = new Verdict(verdict.term, verdict.conflict, text);
            log.error("{}", text);
        }
    }

    private void askAbout(long leader) {
        if (asking || held.isEmpty()) {
            return;
        }
        asking = true;
        // After a failure, let the other members forward the request, in case the leader's address is outdated.
        boolean anyMember = requests++ % 2 == 1;
        // The response says nothing about a snapshot that arrives later.
        int covered = held.size();
        worker.execute(() -> {
            var unused = fetch(Stream.concat(
                                    Stream.ofNullable(context.contacts().addressOf(leader)),
                                    anyMember ? context.contacts().recorded().values().stream() : Stream.empty())
                            .filter(address ->
                                    !address.equals(context.contacts().ownAddress()))
                            .distinct()
                            .toList())
                    .whenComplete((response, failure) -> onResponse(response, covered));
        });
    }

    /** Compares a new member's schema with the leader's, through any of the given members, if one responds. */
    CompletableFuture<VoidResult> beforeJoin(List<String> addresses) {
        return !isNew()
                ? CompletableFuture.completedFuture(VoidResult.DONE)
                : fetch(addresses).handle((leader, failure) -> {
                    var unused = leader != null && admit(leader);
                    return VoidResult.DONE;
                });
    }

    private CompletableFuture<WriterSchema> fetch(List<String> addresses) {
        long deadlineNanos = timing.nanoTime() + Math.max(timing.electionNanos(), timing.requestNanos() / 2);
        return new RelayedRequest<>(
                        context.caller(), worker, timing.clock(), addresses, FetchSchemaTask.REQUEST, deadlineNanos)
                .begin();
    }

    private boolean admit(WriterSchema leader) {
        try {
            schema.admit(leader);
            admitted = true;
            return true;
        } catch (EffectStateHandler.MismatchException e) {
            lifecycle.fail(e);
            return false;
        }
    }

    private void onResponse(@Nullable WriterSchema leader, int covered) {
        if (leader == null) {
            synchronized (this) {
                asking = false;
            }
            return;
        }
        List<Held> messages;
        synchronized (this) {
            messages = List.copyOf(held.subList(0, covered));
        }
        Message newest = messages.stream()
                .map(Held::message)
                .max(Comparator.comparingLong(Message::term))
                .orElseThrow();
        boolean hasSnapshot = messages.stream().anyMatch(each -> each.message instanceof Message.InstallSnapshot);
        boolean isEmpty = !hasData.getAsBoolean();
        if (isEmpty && (hasSnapshot || isNew()) && !admit(leader)) {
            return;
        }
        if (newest.term() > verdict.term) {
            schema.file().onLeader(leader);
            verdict = new Verdict(newest.term(), gate.conflictWith(leader), null);
        }
        boolean readable = isEmpty || !hasSnapshot || admitSnapshot(leader, newest);

        List<Held> rest;
        synchronized (this) {
            held.subList(0, covered).clear();
            rest = held.stream().filter(each -> !awaitsSchema(each.message)).toList();
            held.removeIf(each -> !awaitsSchema(each.message));
            isHolding = !held.isEmpty();
            asking = false;
            requests = 0;
            askAbout(newest.from());
        }
        for (Held each : Stream.concat(messages.stream(), rest.stream()).toList()) {
            // The schema says nothing about the data of an earlier leader, which is no longer needed.
            boolean isCurrent = each.message.term() >= verdict.term;
            if (each.message instanceof Message.InstallSnapshot snapshot && !(readable && isCurrent)) {
                NodeSnapshots.discard(raft, snapshot);
            } else if (isCurrent) {
                var unused = deliver(each.group, each.message);
            }
        }
    }

    private boolean admitSnapshot(WriterSchema leader, Message message) {
        try {
            schema.admitSnapshot(leader);
            return true;
        } catch (EffectStateHandler.MismatchException e) {
            decline(message, String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** Returns why this member declines the data of its current leader, or null if it does not. */
    @Nullable
    String declined() {
        Verdict known = verdict;
        return known.term >= raft.view().term() ? known.declined : null;
    }

    /** Returns why this member would misread the results of its current leader, or null if it would not. */
    @Nullable
    String resultRefusal() {
        Verdict known = verdict;
        return known.conflict != null
                        && known.conflict.affectsResults()
                        && known.term >= raft.view().term()
                ? schema.file().refusal(known.conflict.changes(), "the leader's results")
                : null;
    }

    @Override
    public void offerNote(long group, long from, byte[] note) {
        node.offerNote(group, from, note);
    }

    @Override
    public void unreachable(long group, long peer) {
        node.unreachable(group, peer);
    }

    @Override
    public void connectionRefused(long group, long peer) {
        node.connectionRefused(group, peer);
    }

    @Override
    public void snapshotStatus(long group, long peer, boolean failed) {
        node.snapshotStatus(group, peer, failed);
    }
}
