package dev.coracle.internal.state.effects;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Returned;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.internal.state.machine.OutcomeDivergenceDetector;
import dev.coracle.node.text.LogText;
import dev.coracle.raft.Check;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the log entries that concern events, messages, timers and idempotency keys. The result is deterministic: it
 * depends only on the log, and not on this member's settings or clock.
 */
public final class EffectEntryApplier<C, R extends @Nullable Object> implements EffectStateHandler<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final EffectState state = new EffectState();
    private final Codec<C> codec;
    private final MemberLogger log;
    private final IdempotentCommandApplier<R> keys;
    private final UnaryOperator<String> names;
    private final EffectDivergenceDetector detector;
    private final OutcomeDivergenceDetector outcomes;

    /** The application's state machine if it is on disk; otherwise null. */
    private final @Nullable DiskStateMachine<C, R> onDisk;

    /** The application's state machine if it can emit events, send messages and schedule timers; otherwise null. */
    private final @Nullable ActiveStateMachine<C, R> active;

    /** Whether the application's settings declare that it has used effects since the cluster's first command. */
    private final boolean activeFromStart;

    private long term;

    /** Whether the state machine has applied a command or restored a snapshot. */
    private volatile boolean hasHistory;

    public EffectEntryApplier(MemberConfiguration<C, R, ?> settings) {
        this(settings, ChecksumVerificationProgressFile.NONE);
    }

    public EffectEntryApplier(MemberConfiguration<C, R, ?> settings, ChecksumVerificationProgressFile agreements) {
        detector = new EffectDivergenceDetector(state, settings.applicationVersion, settings.group, agreements);
        codec = settings.commands;
        log = new MemberLogger(settings.group);
        outcomes = new OutcomeDivergenceDetector(settings.appliesApplicationRules(), agreements, log);
        keys = new IdempotentCommandApplier<>(state, settings.results, log);
        names = settings.names;
        active = settings.machine instanceof ActiveStateMachine<C, R> machine ? machine : null;
        onDisk = settings.machine instanceof DiskStateMachine<C, R> machine ? machine : null;
        activeFromStart = active != null && settings.effectsSince == 0;
    }

    public EffectState state() {
        return state;
    }

    public EffectDivergenceDetector detector() {
        return detector;
    }

    /** Returns whether the state machine has applied a command or restored a snapshot. Thread-safe. */
    public boolean hasHistory() {
        return hasHistory;
    }

    @Override
    public MemberLogger log() {
        return log;
    }

    @Override
    public OutcomeDivergenceDetector outcomes() {
        return outcomes;
    }

    @Override
    public void onEntry(long entryTerm) {
        term = entryTerm;
    }

    @Override
    public void afterEntry(long index) {
        if (state.used) {
            state.appliedIndex = index;
        }
        if (state.digests.isEntryTouched()) {
            boolean isNews;
            synchronized (state) {
                isNews = state.digests.endEntry(index);
            }
            if (isNews) {
                state.onUnrecorded.run();
            }
        }
    }

    @Override
    public void beforeCommand(EntryInfo entry) {
        if (!hasHistory) {
            hasHistory = true;
            requireFittingMachine();
        }
        if (state.closure.untilMillis() != 0 && state.isClosed(millisOf(entry))) {
            throw new CommandRefusedException(EffectState.CLOSED);
        }
    }

    private void requireFittingMachine() {
        if (active == null && state.origin.active()) {
            throw new MismatchException(
                    "state machine: it is not an ActiveStateMachine, but the commands of its cluster have"
                            + " effects. Start the version of the application that has them");
        }
        if (hasHistory && activeFromStart && !state.origin.active()) {
            throw new MismatchException(
                    names.apply("effectsSince") + ": is missing, but this cluster has run without effects."
                            + " Raise " + names.apply("applicationVersion") + ", and set " + names.apply("effectsSince")
                            + " to that version, so that effects begin when all members have it");
        }
    }

    @Override
    public R run(StateMachine<C, R> machine, C command, EntryInfo entry) {
        if (active == null) {
            return applyGuarded(machine, command, entry);
        }
        EffectCollector<C> recorder = new EffectCollector<>(state, codec, entry, term);
        try {
            R result = applyGuarded(machine, command, entry.withEffects(recorder));
            recorder.commit();
            return result;
        } finally {
            recorder.close();
        }
    }

    private R applyGuarded(StateMachine<C, R> machine, C command, EntryInfo entry) {
        return onDisk == null ? machine.apply(command, entry) : onDisk.guardApply(() -> machine.apply(command, entry));
    }

    @Override
    public @Nullable Object apply(EntryInfo entry, byte[] data, Commands<R> commands) {
        Object result = null;
        try {
            EffectLogEntry decoded = EffectLogEntry.decode(data);
            if (decoded instanceof EffectLogEntry.RecordOutcomes) {
                return null;
            } else if (decoded instanceof EffectLogEntry.Keyed keyed) {
                result = keys.apply(entry, term, keyed, commands);
            } else if (decoded instanceof EffectLogEntry.Receive message) {
                result = receive(entry, message, commands);
            } else if (decoded instanceof EffectLogEntry.Fire || decoded instanceof EffectLogEntry.FireTimer) {
                result = fire(entry, decoded, commands);
            } else if (decoded instanceof EffectLogEntry.Digest digest) {
                compare(digest, entry.index());
            } else if (decoded instanceof EffectLogEntry.StartRecording
                    || decoded instanceof EffectLogEntry.StartNormalizing
                    || decoded instanceof EffectLogEntry.StartLevel10) {
                detector.start();
                synchronized (state) {
                    state.digests.start(entry.index());
                    state.used = true;
                    if (!(decoded instanceof EffectLogEntry.StartRecording)) {
                        state.normalizing = true;
                    }
                }
            } else {
                change(entry, decoded);
                requireFittingMachine();
            }
        } catch (MalformedException e) {
            throw Check.fail("entry %d cannot be read: %s", entry.index(), e.getMessage());
        }
        state.changed();
        return result;
    }

    private void compare(EffectLogEntry.Digest entry, long index) {
        if (state.digests.isNext(entry)) {
            // Compare the logged digest with this member's own effects before calling recordTo. That call allows a
            // leader to deliver them, so a mismatch must be detected first.
            // A different outcome explains different effects, and the member must keep voting.
            if (outcomes.difference() == null) {
                detector.onDigest(entry, index, state.digests.agreesWith(entry));
            }
            synchronized (state) {
                state.digests.recordTo(entry.last());
            }
        }
    }

    private void change(EntryInfo info, EffectLogEntry entry) throws MalformedException {
        long index = info.index();
        synchronized (state) {
            EventSourceIdentity origin = state.origin;
            if (entry instanceof EffectLogEntry.Begin begin) {
                begin(begin, origin);
            } else if (entry instanceof EffectLogEntry.ExpireKeys expire) {
                keys.expire(millisOf(info), expire.limit());
            } else if (entry instanceof EffectLogEntry.ShrinkKeys shrink) {
                state.shrinkableKeys.fit(shrink.budget(), millisOf(info));
            } else if (!origin.hasBegun()) {
                LOG.debug("entry {} has no effect, since effects are not enabled", index);
            } else if (entry instanceof EffectLogEntry.Acknowledge acknowledge) {
                state.marks.raise(acknowledge.mark(), index);
                acknowledge.ids().forEach(state.outboxes::acknowledge);
            } else if (entry instanceof EffectLogEntry.Resolve resolve) {
                state.outboxes.resolve(resolve.recipient(), resolve.shards());
            } else if (entry instanceof EffectLogEntry.Bind bind) {
                state.outboxes.resolve(bind.recipient(), bind.shards());
                state.outboxes.bind(bind.recipient(), bind.binding());
            } else if (entry instanceof EffectLogEntry.Abandon abandon) {
                abandon(info, abandon);
            } else if (entry instanceof EffectLogEntry.CloseGroup close) {
                state.closure = close;
            } else if (entry instanceof EffectLogEntry.ReopenGroup reopen) {
                if (state.closure.untilMillis() == reopen.untilMillis()) {
                    state.closure = EffectLogEntry.CloseGroup.OPEN;
                }
            } else if (entry instanceof EffectLogEntry.CloseGap gap) {
                state.marks.raise(gap.received().mark(), index);
                if (new EffectId(term, index, 0).isAfter(gap.received().last())) {
                    state.outboxes.closeGap(gap);
                }
            } else if (entry instanceof EffectLogEntry.Release release) {
                state.origin = origin.after(release);
            } else {
                OutboxQueue outbox =
                        state.outboxes.all().get(OutboxQueueId.ofGroup(((EffectLogEntry.AcceptGap) entry).group()));
                if (outbox != null) {
                    outbox.acceptGap();
                }
            }
        }
    }

    /**
     * Bounces this group's pending messages to a recipient that does not exist. Each message is stored as a timer,
     * which later returns it to the state machine as a separate command. A message that is itself a bounce is dropped.
     */
    private void abandon(EntryInfo entry, EffectLogEntry.Abandon abandon) throws MalformedException {
        String reason = state.outboxes.recipients().containsKey(abandon.recipient())
                ? MessagePayload.RECIPIENT_DELETED
                : "there is no such group; create it first";
        int position = 0;
        for (PendingEffect item : state.outboxes.abandon(abandon.recipient(), abandon.binding(), abandon.last())) {
            MessagePayload message = MessagePayload.decode(item.payload());
            if (!message.isReturn()) {
                state.mayHaveAbandoned = true;
                EffectId id = new EffectId(term, entry.index(), position++);
                byte[] payload = MessagePayload.returnOf(message.body(), abandon.recipient(), reason, 0)
                        .encode();
                state.timers.put(new PendingEffect(id, millisOf(entry), TimerNameCodec.OF_RETURN + id, payload));
                state.digests.add(EffectDigestBuffer.of('r', id.position(), abandon.recipient(), 0));
            }
        }
    }

    private void begin(EffectLogEntry.Begin begin, EventSourceIdentity before) {
        if (!before.hasBegunAs(begin.group())) {
            state.pending().stream()
                    .filter(each -> each.address().kind() != OutboxQueueId.Kind.TOPIC)
                    .forEach(each -> LOG.warn(
                            "\"{}\" is a copy of \"{}\", and does not send that group's pending messages to \"{}\": {}",
                            begin.group(),
                            before.group(),
                            each.address().name(),
                            each.count()));
            state.outboxes.dropMessages();
            state.received.clear();
        }
        state.origin = before.after(begin);
        state.used = true;
    }

    /**
     * Applies a log entry that requests the firing of a timer. Returns true if a timer fired, and false if no pending
     * timer qualified.
     */
    private boolean fire(EntryInfo entry, EffectLogEntry fire, Commands<R> commands) throws MalformedException {
        PendingEffect timer = takeTimer(fire, millisOf(entry));
        if (timer == null) {
            return false;
        }
        if (timer.name().startsWith(TimerNameCodec.OF_RETURN)) {
            takeReturn(entry, MessagePayload.decode(timer.payload()), commands);
            return true;
        }
        try {
            // Pass a copy, because the state machine may modify the bytes while a snapshot still has to write them.
            commands.apply(entry, timer.payload().clone());
        } catch (CommandRefusedException e) {
            countRefusal(entry, timer, e);
        }
        return true;
    }

    private @Nullable PendingEffect takeTimer(EffectLogEntry fire, long nowMillis) {
        synchronized (state) {
            if (state.isClosed(nowMillis)) {
                return null;
            }
            if (fire instanceof EffectLogEntry.FireTimer named) {
                return named.dueMillis() <= nowMillis ? state.timers.take(named) : null;
            }
            return state.timers.takeDue(nowMillis);
        }
    }

    /**
     * Counts a fired timer whose command the state machine has refused. Refusals are logged at exponentially growing
     * intervals, because an application may refuse timers routinely.
     */
    private void countRefusal(EntryInfo entry, PendingEffect timer, CommandRefusedException refusal) {
        long count;
        synchronized (state) {
            count = ++state.refusedTimers;
        }
        if (Long.bitCount(count) == 1 || LOG.isDebugEnabled()) {
            String text = LogText.oneLine(TimerNameCodec.shown(timer.name()) + ": " + refusal.getMessage());
            LOG.info(
                    "entry {} of \"{}\" refuses the timer {} ({} since the start)",
                    entry.index(),
                    state.origin.group(),
                    text,
                    count);
        }
    }

    private DeliveryReceipt receive(EntryInfo entry, EffectLogEntry.Receive receive, Commands<R> commands)
            throws MalformedException {
        Check.that(state.origin.hasBegun(), "entry %d is a message, and effects have not begun", entry.index());
        boolean isNext;
        synchronized (state) {
            state.marks.raise(receive.mark(), entry.index());
            EffectId last = state.received.getOrDefault(receive.sender(), EffectId.NONE);
            isNext = receive.id().isAfter(last)
                    && !state.isClosed(millisOf(entry))
                    && (receive.predecessor() == null || last.equals(receive.predecessor()));
            if (isNext) {
                state.received.put(receive.sender(), receive.id());
            }
        }
        if (isNext) {
            MessagePayload message = MessagePayload.decode(receive.message());
            if (message.isReturn()) {
                takeReturn(entry, message, commands);
            } else if (!receive.refusal().isEmpty()) {
                queueReturn(entry, receive.senderName(), message, receive.refusal());
            } else {
                try {
                    commands.apply(entry, message.body());
                } catch (CommandRefusedException e) {
                    queueReturn(entry, receive.senderName(), message, e.getMessage());
                }
            }
        }
        return state.receiptFor(receive.sender());
    }

    /**
     * Queues a refused message for return to its sender. A message's key hash selects the shard that receives it, so
     * the sender's shard number is used as the hash. The returned message then stays in order with the other messages
     * to that shard.
     */
    private void queueReturn(EntryInfo entry, String sender, MessagePayload refused, String reason) {
        long shard = GroupNames.numberOf(sender);
        MessagePayload message =
                MessagePayload.returnOf(refused.body(), GroupNames.setOf(state.origin.group()), reason, shard);
        PendingEffect item =
                new PendingEffect(new EffectId(term, entry.index(), 0), millisOf(entry), "", message.encode());
        synchronized (state) {
            state.outboxes.add(state.outboxes.addressOf(GroupNames.setOf(sender), shard), item);
            state.digests.add(EffectDigestBuffer.of('r', 0, sender, 0));
        }
    }

    private void takeReturn(EntryInfo entry, MessagePayload message, Commands<R> commands) throws MalformedException {
        Returned returned = message.returned();
        synchronized (state) {
            state.returned++;
            state.digests.add(0);
        }
        try {
            Optional<byte[]> answer = commands.onReturned(
                    entry,
                    returned,
                    () -> active == null
                            ? Optional.empty()
                            : active.onReturned(returned).map(codec::encode));
            if (answer.isPresent()) {
                commands.apply(entry, answer.get());
            } else {
                drop(entry, returned, "onReturned has no command for it");
            }
        } catch (CommandRefusedException e) {
            drop(entry, returned, "its return is refused too: " + e.getMessage());
        }
    }

    private void drop(EntryInfo entry, Returned returned, String why) {
        synchronized (state) {
            state.dropped++;
        }
        String text = LogText.oneLine(returned + "; " + why);
        LOG.warn("entry {} of \"{}\" drops {}", entry.index(), state.origin.group(), text);
    }

    static long millisOf(EntryInfo entry) {
        return entry.time().orElse(Instant.EPOCH).toEpochMilli();
    }

    /**
     * Returns whether a snapshot may be taken now. Snapshots must wait in these cases:
     *
     * <ul>
     *   <li>The application has always used effects (events, messages and timers), but the log entry that enables them
     *       has not been applied yet. A snapshot would then wrongly suggest that the application once ran without
     *       effects.
     *   <li>The effects that this member produced do not match the digests in the log, or its outcomes differ.
     *   <li>This member has restarted, and has not finished checking its effects against those digests.
     * </ul>
     */
    @Override
    public boolean mayPin() {
        return (!activeFromStart || state.origin.active())
                && detector.mayPin(state.recordedIndex())
                && outcomes.difference() == null;
    }

    @Override
    public StateMachine.@Nullable PinnedState pin() {
        return state.used ? state.pin() : null;
    }

    @Override
    public void restore(@Nullable InputStream data) throws IOException {
        Check.that(data != null || !state.used, "a snapshot without effects follows entries with effects");
        if (data != null) {
            state.clear();
            state.restore(data);
        }
        if (state.isRecording()) {
            detector.onRestore();
        }
        hasHistory = true;
        requireFittingMachine();
        state.replaced();
    }
}
