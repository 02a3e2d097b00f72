package dev.coracle.internal.state.machine;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryFormatter;
import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import dev.coracle.effects.Returned;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.records.RecordCodecScope;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.node.Failure;
import dev.coracle.node.KeptState;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated state: the application's state machine, the member table and the client sessions. Only the state
 * machine's thread modifies it.
 */
public final class ReplicatedState<C, R extends @Nullable Object> implements dev.coracle.node.StateMachine {

    private record WithEffects(StateMachine.PinnedState effects, StateMachine.PinnedState state)
            implements StateMachine.PinnedState {
        @Override
        public void writeTo(OutputStream out) throws IOException {
            effects.writeTo(out);
            state.writeTo(out);
        }

        @Override
        public void close() {
            state.close();
        }
    }

    /**
     * Receives the marker entries of verifications, on the state machine's thread. A verification compares the members'
     * states at the log index of its marker entry.
     */
    public interface MarkListener {
        void onMark(long index, long nonce);
    }

    /**
     * The index of a nonexistent client session. A log entry that closes this session serves as a marker, which tells
     * the members to compare their states at that entry's log index.
     */
    public static final long MARK_SESSION = 0;

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final StateMachine<C, R> machine;
    private final StateMachineSnapshotter snapshots;
    private final SnapshotStubGuard stubs;
    private final Codec<C> commands;
    private final Function<R, byte[]> encodeResult;
    private final ClientSessionTable sessions = new ClientSessionTable();
    private final AppliedEntryHashChain hash = new AppliedEntryHashChain();
    private final SkippedLogEntryTracker skips;
    private final SnapshotRestoreProgress restoreProgress = new SnapshotRestoreProgress();
    private final RunningCommandTracker tracker = new RunningCommandTracker();
    private final ApplicationKindDetector replayedKind = new ApplicationKindDetector();
    private final @Nullable EntryFormatter<C> formatter;
    private final @Nullable Supplier<String> stateText;
    private final LogFormat format;
    private final ReplicaSizeTracker sizeTracker;
    private final EffectStateHandler<C, R> effects;
    private final OutcomeDivergenceDetector outcomes;
    private final EffectStateHandler.Commands<R> forEffects = new GuardedCommands();
    private final LogRetentionHolds logHolds = new LogRetentionHolds();
    private volatile Membership membership = Membership.NONE;
    private Consumer<Membership> onMembership = members -> {};
    private final SnapshotCaptureLock pinPermit = new SnapshotCaptureLock();
    private final SnapshotExceptionTranslator guard = new SnapshotExceptionTranslator();
    private MarkListener marks = (index, nonce) -> {};
    private Consumer<ClientSessionTable> onSessions = changed -> {};
    private RecordCodecScope.Listener records = RecordCodecScope.Listener.NONE;
    private RecordCodecScope entryScope = new RecordCodecScope(records);
    private long lastSkippedIndex;

    /** The index of the last entry that has reached the state machine. */
    private volatile long lastCommandIndex;

    /** The index of the last entry that may have a command from before the group recorded its outcomes, or 0. */
    private volatile long lastUnrecordedIndex;

    private volatile boolean takesClosingCheckpoint;

    /** The snapshot that was last written or restored, or null. */
    private volatile @Nullable SnapshotMetadata lastSnapshot;

    /**
     * Creates the replicated state of one member.
     *
     * @param stateText supplies the state machine's state as text for log output, or null if the state must not be
     *     logged
     */
    public ReplicatedState(
            StateMachine<C, R> machine,
            StateMachineSnapshotter snapshots,
            Codec<C> commands,
            Codec<R> results,
            @Nullable EntryFormatter<C> formatter,
            @Nullable Supplier<String> stateText,
            LogFormat format,
            EffectStateHandler<C, R> effects) {
        this.effects = effects;
        outcomes = effects.outcomes();
        skips = new SkippedLogEntryTracker(effects.log());
        this.machine = machine;
        this.snapshots = snapshots;
        this.stubs = new SnapshotStubGuard(snapshots);
        this.sizeTracker = new ReplicaSizeTracker(snapshots::fileBytes);
        this.commands = format.commandCodec(commands);
        this.encodeResult = results::encode;
        this.formatter = formatter;
        this.stateText = stateText;
        this.format = format;
    }

    /** Returns the rolling hash of the applied entries. */
    public AppliedEntryHashChain hash() {
        return hash;
    }

    /**
     * Returns the number of bytes that the client sessions count against their limit. Threads other than the applier
     * may see a stale value.
     */
    public long sessionBytes() {
        return sessions.bytes();
    }

    public ReplicaSizeTracker footprint() {
        return sizeTracker;
    }

    public SkippedLogEntryTracker skips() {
        return skips;
    }

    public OutcomeDivergenceDetector outcomes() {
        return outcomes;
    }

    public RunningCommandTracker tracker() {
        return tracker;
    }

    @Override
    public @Nullable String unloggedWork() {
        return tracker.isDeciding() ? "running a command that is not in the log" : null;
    }

    public ApplicationKindDetector replayedKind() {
        return replayedKind;
    }

    /**
     * Sets the listener for marker entries, which tell the members to compare their states at the entry's log index.
     * Must be called before the state machine's thread starts.
     */
    public void onMark(MarkListener listener) {
        marks = listener;
    }

    /**
     * Sets the listener that is called on the state machine's thread when the size of the sessions changes. Must be
     * called before the state machine's thread starts.
     */
    public void onSessions(Consumer<ClientSessionTable> listener) {
        onSessions = listener;
    }

    /** Sets the observer of the application's codecs. Must be called before the state machine's thread starts. */
    public void observeRecords(RecordCodecScope.Listener listener) {
        records = listener;
        entryScope = new RecordCodecScope(listener);
    }

    public SnapshotExceptionTranslator snapshotGuard() {
        return guard;
    }

    public SnapshotStubGuard stubs() {
        return stubs;
    }

    public LogRetentionHolds logHolds() {
        return logHolds;
    }

    public SnapshotCaptureLock pinPermit() {
        return pinPermit;
    }

    /**
     * Sets the membership before the first entry. Called before the state machine's thread starts.
     *
     * @param listener notified of changed members, addresses and incarnations, on the state machine's thread
     */
    public void begin(Membership initial, Consumer<Membership> listener) {
        onMembership = listener;
        membership = initial;
    }

    /** Returns the group's logger. Thread-safe. */
    public MemberLogger log() {
        return effects.log();
    }

    /** Returns the log format that the cluster's wire protocol uses. Thread-safe. */
    public LogFormat format() {
        return format;
    }

    /** Returns the membership as of the last applied entry. Thread-safe. */
    public Membership membership() {
        return membership;
    }

    /** Returns the minimum version that the cluster requires as of the last applied entry. Thread-safe. */
    public CompatibilityVersion required() {
        return membership.table().required();
    }

    @Override
    public void beginEmpty() throws StorageException {
        RecordCodecScope.run(records, snapshots::beginEmpty);
        stubs.onEmptyStart(required());
    }

    @Override
    public @Nullable Object apply(long index, long term, byte[] data) {
        return apply(index, term, data, null);
    }

    @Override
    public @Nullable Object apply(long index, long term, byte[] data, byte @Nullable [] context) {
        stubs.beforeEntry(index, required());
        sizeTracker.beforeEntry(data.length);
        boolean uncertain = sessions.isExpiryUncertain();
        long sessionBytes = sessions.bytes();
        EntryInfo entry = format.entryInfo(index, context);
        if (SkippedEntryFlag.isIn(context) && format instanceof CoracleLogFormat) {
            skips.inherit(index);
        }
        if (lastCommandIndex > lastUnrecordedIndex
                && outcomes.isUncheckedAt(required().level())) {
            lastUnrecordedIndex = lastCommandIndex;
        }
        outcomes.onEntry(term, context);
        effects.onEntry(term);
        Object result = applyObserved(
                entry.withRequiredLevel(required().level())
                        .withRequiredApplicationVersion(required().application()),
                data);
        effects.afterEntry(index);
        // Hash the entry only after it has been applied. If applying fails, an operator may tell the members to skip
        // the entry, and a skipped entry has a different hash. A member that had hashed the entry before failing would
        // then appear to have diverged.
        if (index == lastSkippedIndex) {
            hash.addSkipped(index, term, data);
        } else if (uncertain) {
            hash.addUncertain(index, term, data);
        } else {
            hash.add(index, term, data);
        }
        skips.appliedTo(index);
        format.applied(context, result);
        if (sessions.bytes() != sessionBytes) {
            onSessions.accept(sessions);
        }
        String difference = outcomes.difference();
        // A new leader may have appended commands before its replay has reached the difference.
        return difference != null && (outcomes.hasOutcome(index) || result instanceof ClientSessionTable.Outcome)
                ? ReplyCallbackFactory.failure(Failure.Kind.UNKNOWN, difference)
                : result;
    }

    private @Nullable Object applyObserved(EntryInfo entry, byte[] data) {
        entryScope.enter(data);
        try {
            return applyEntry(entry, data);
        } finally {
            entryScope.exit();
        }
    }

    private @Nullable Object applyEntry(EntryInfo entry, byte[] data) {
        long index = entry.index();
        EntryEnvelope envelope;
        try {
            envelope = format.decode(data);
        } catch (MalformedException e) {
            throw Check.fail("entry %d cannot be read: %s", index, e.getMessage());
        }
        if (envelope instanceof EntryEnvelope.Command command) {
            try {
                return apply(entry, command.payload());
            } catch (CommandRefusedException e) {
                return ReplyCallbackFactory.refused(e);
            }
        }
        if (envelope instanceof EntryEnvelope.InSession command) {
            return apply(entry, command);
        }
        MemberTable table = membership.table();
        if (envelope instanceof EntryEnvelope.OfEffects ofEffects) {
            if (!table.required().covers(ofEffects.needed())) {
                changed(index, table.withRequired(ofEffects.needed()), membership.configuration());
            }
            return effects.apply(entry, data, forEffects);
        }
        if (envelope instanceof EntryEnvelope.ReserveId reserve) {
            long id = table.nextId();
            LOG.debug("id {} is reserved for {}", Long.toUnsignedString(id), reserve.address());
            changed(index, table.withReserved(), membership.configuration());
            return id;
        }
        if (envelope instanceof EntryEnvelope.RecordMember update) {
            changed(
                    index,
                    table.withDetails(update.id(), update.address(), update.incarnation()),
                    membership.configuration());
            return null;
        }
        if (envelope instanceof EntryEnvelope.RequireVersion require) {
            changed(index, table.withRequired(require.version()), membership.configuration());
            return null;
        }
        if (envelope instanceof EntryEnvelope.Rehearsal rehearsal) {
            changed(index, table.withRehearsal(rehearsal.clusterId()), membership.configuration());
            return null;
        }
        if (envelope instanceof EntryEnvelope.OpenSession open) {
            return sessions.open(index, open.nonce());
        }
        if (envelope instanceof EntryEnvelope.CloseSession close) {
            sessions.close(close.session());
            if (close.session().index() == MARK_SESSION) {
                marks.onMark(index, close.session().nonce());
            }
            return null;
        }
        throw Check.unreachable("unhandled envelope type");
    }

    /** Applies a session command, unless it is a duplicate of one that was applied before. */
    private ClientSessionTable.Outcome apply(EntryInfo entry, EntryEnvelope.InSession command) {
        long index = entry.index();
        ClientSessionTable.Outcome known = sessions.find(command);
        if (known != null) {
            LOG.debug("{}: {} is not applied: {}", index, command, known);
            return known;
        }
        R result;
        try {
            result = apply(entry, command.payload());
        } catch (CommandRefusedException e) {
            sessions.refused(command, index);
            return new ClientSessionTable.Outcome.Refused(Failure.Kind.COMMAND_REFUSED, e.getMessage());
        }
        recordResult(command, index, result);
        return new ClientSessionTable.Outcome.Applied(result);
    }

    /**
     * Records a command and its result in the client's session. If the result cannot be encoded, the command is still
     * recorded as applied.
     */
    private void recordResult(EntryEnvelope.InSession command, long index, R result) {
        try {
            sessions.applied(command, index, ApplicationCodeInvoker.call(encodeResult, result));
        } catch (ApplicationCodeInvoker.FailedException e) {
            if (!(e.thrown() instanceof RuntimeException)) {
                sessions.appliedWithUnknownSize(command, index);
            } else if (result == null) {
                sessions.appliedWithNullResult(command, index);
                return;
            } else {
                sessions.applied(command, index, null);
            }
            e.log(log().named("the result of entry " + index + " cannot be encoded; its command is applied"));
        }
    }

    private R apply(EntryInfo entry, byte[] payload) {
        replayedKind.onCommand(entry.index(), payload);
        effects.beforeCommand(entry);
        refuseIfSkipped(entry);
        stubs.beforeCommand();
        lastCommandIndex = entry.index();
        C command = null;
        tracker.begin(entry.index());
        try {
            command = decode(entry, payload);
            R result = effects.run(machine, command, entry);
            outcomes.add(entry, OutcomeRecord.APPLIED);
            return result;
        } catch (Throwable thrown) {
            noteIfRefusal(entry, thrown);
            tracker.threw(command, thrown);
            throw thrown;
        } finally {
            tracker.end();
        }
    }

    private void noteIfRefusal(EntryInfo entry, Throwable thrown) {
        if (thrown instanceof CommandRefusedException) {
            outcomes.add(entry, OutcomeRecord.REFUSED);
        }
    }

    private void refuseIfSkipped(EntryInfo entry) {
        if (skips.take(entry.index(), membership.configuration())) {
            lastSkippedIndex = entry.index();
            // If the command has a client session, the session stores this refusal as the command's result. Retries of
            // the command are then refused too, and never reach the state machine.
            throw new CommandRefusedException("an operator has skipped the command, at entry " + entry.index());
        }
    }

    private final class GuardedCommands implements EffectStateHandler.Commands<R> {
        @Override
        public R apply(EntryInfo entry, byte[] command) {
            return ReplicatedState.this.apply(entry, command);
        }

        @Override
        public <T> T onReturned(EntryInfo entry, Returned message, Supplier<T> code) {
            refuseIfSkipped(entry);
            lastCommandIndex = entry.index();
            tracker.begin(entry.index());
            try {
                return code.get();
            } catch (Throwable thrown) {
                noteIfRefusal(entry, thrown);
                tracker.threw(message, thrown);
                throw thrown;
            } finally {
                tracker.end();
            }
        }
    }

    private C decode(EntryInfo entry, byte[] payload) {
        C command;
        try {
            command = commands.decode(payload);
        } catch (IllegalArgumentException e) {
            // Stop the member instead of skipping the command. Other members can probably decode and apply it, so
            // skipping it would make this member diverge.
            throw new IllegalStateException(
                    "the command of entry " + entry.index()
                            + " cannot be decoded; a newer version of the application may have"
                            + " written it; if so, update this node",
                    e);
        }
        if (LOG.isDebugEnabled()) {
            String text = ApplicationCodeInvoker.format(
                    () -> formatter != null ? formatter.format(command) : payload.length + " bytes");
            LOG.debug("apply {}: {}", entry.index(), text);
        }
        return command;
    }

    @Override
    public void configurationChanged(long index, ConfChangeV2 change, ConfState configuration) {
        stubs.beforeEntry(index, required());
        hash.addConfiguration(index, format.changes().encode(change));
        SortedMap<Long, MemberTable.Details> updates;
        try {
            updates = format.memberUpdates(change);
        } catch (MalformedException e) {
            throw Check.fail("the configuration change of entry %d cannot be read: %s", index, e.getMessage());
        }
        changed(index, membership.table().withConfiguration(configuration, updates), configuration);
    }

    private void changed(long index, MemberTable table, ConfState configuration) {
        sizeTracker.beforeConfiguration(configuration);
        Membership updated = new Membership(index, table, configuration);
        membership = updated;
        onMembership.accept(updated);
    }

    /** Returns whether the group's effects allow a snapshot now. Thread-safe. */
    public boolean effectsMayPin() {
        return effects.mayPin();
    }

    @Override
    public boolean reserveSnapshot() {
        return effects.mayPin() && snapshots.mayPin(required()) && pinPermit.tryAcquireForSnapshot();
    }

    @Override
    public long firstNeededIndex() {
        return logHolds.first();
    }

    @Override
    public PinnedSnapshot snapshot() {
        throw Check.unreachable("the node passes the metadata of each snapshot");
    }

    @Override
    public PinnedSnapshot snapshot(SnapshotMetadata metadata) {
        pinPermit.setPinning(true);
        StateMachine.PinnedState state =
                guard.pin(() -> RecordCodecScope.call(records, () -> stubs.pin(metadata.index(), required())));
        pinPermit.setPinning(false);
        StateMachine.PinnedState pending = effects.pin();
        SnapshotHeader head = header(state instanceof StateMachineSnapshotter.PinnedFiles, pending != null);
        if (stateText != null && LOG.isDebugEnabled()) {
            LOG.debug("a snapshot is taken: {}", ApplicationCodeInvoker.format(stateText));
        }
        LongConsumer onWritten = sizeTracker.onPin();
        return new PinnedSnapshot() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                format.writeHead(head, out);
                NonClosingStream body = new NonClosingStream(out);
                if (pending != null) {
                    pending.writeTo(body);
                }
                guard.write(state, body);
                onWritten.accept(body.writtenBytes());
                lastSnapshot = metadata;
            }

            @Override
            public long copiedBytes() {
                return state instanceof StateMachineSnapshotter.PinnedFiles files ? files.copiedBytes() : 0;
            }

            @Override
            public void close() {
                try {
                    guard.close(state, log());
                } finally {
                    pinPermit.release();
                }
            }
        };
    }

    private SnapshotHeader header(boolean checkpoint, boolean hasEffects) {
        return new SnapshotHeader(
                membership.table(), sessions.pin(), hash.end(), checkpoint, hasEffects, outcomes.unchecked());
    }

    /**
     * Keeps the state for the next start, if the state machine supports that. Called after a clean stop at
     * {@code applied}, when the state machine's thread has ended.
     */
    public void keep(GroupMemberIdentity self, SnapshotMetadata applied) {
        SnapshotMetadata snapshot = lastSnapshot;
        if (snapshot == null || mayNeedReplay() || !stubs.mayKeep()) {
            return;
        }
        KeptState state =
                new KeptState(applied, snapshot, stubs.keptBytes(sizeTracker.snapshotBytes()), sizeTracker.logBytes());
        snapshots.keep(self, state, out -> {
            StateMachine.PinnedState pending = effects.pin();
            format.writeHead(header(false, pending != null), out);
            if (pending != null) {
                pending.writeTo(new NonClosingStream(out));
            }
        });
    }

    /**
     * Captures the data that a verification compares between members: the state machine's state and the pending
     * effects. Returns empty if the state machine provides no such data.
     */
    public Optional<StateMachine.PinnedState> pinDigest() {
        StateMachine.PinnedState pending = effects.pin();
        return snapshots.pinDigest(required()).map(state -> pending == null ? state : new WithEffects(pending, state));
    }

    @Override
    public long snapshotFileBytes() {
        return snapshots.fileBytes();
    }

    @Override
    public @Nullable String snapshotFault() {
        // This also keeps the node from leading.
        String difference = outcomes.difference();
        return difference != null ? difference : snapshots.fault();
    }

    /** Asks for a snapshot of the commands from before level 11, whose replay could not detect a changed rule. */
    @Override
    public long indexToCover() {
        long index = lastUnrecordedIndex;
        return index > 0 && outcomes.isActiveAt(required().level()) ? index : 0;
    }

    @Override
    public boolean awaitsConfirmation(SnapshotMetadata metadata) {
        return outcomes.awaitsRecord(metadata.index(), metadata.term());
    }

    @Override
    public @Nullable String contradiction() {
        String difference = outcomes.difference();
        SnapshotMetadata written = lastSnapshot;
        // Without a leader, the node would otherwise record a requested snapshot that is still unconfirmed.
        if (difference == null
                && takesClosingCheckpoint
                && (mayNeedReplay() || (written != null && awaitsConfirmation(written)))) {
            return "the member is closing, and its state has not been checked against the log";
        }
        return difference;
    }

    /**
     * Returns whether a member that is being closed should replace its checkpoint at the given index. If so, any later
     * snapshot is discarded unless its state has been checked. Thread-safe.
     */
    public boolean beginClosingCheckpoint(long snapshotIndex) {
        boolean takes = lastCommandIndex > snapshotIndex
                && (required().covers(CompatibilityVersion.CHECKPOINTS) || snapshots.fileBytes() > 0)
                && !outcomes.isUncheckedAt(required().level())
                && snapshotFault() == null
                && !mayNeedReplay();
        if (takes) {
            takesClosingCheckpoint = true;
        }
        return takes;
    }

    /** Returns whether a replay must remain able to undo a wrongly skipped command, or effects that contradict the log. */
    private boolean mayNeedReplay() {
        return skips.hasSkipped() || !effects.mayPin();
    }

    @Override
    public void resume(KeptState kept) throws StorageException {
        snapshots.resume(kept, data -> load(kept.applied(), data, false));
        sizeTracker.onResume(kept);
        stubs.onResume(kept.snapshotBytes());
        if (outcomes.isUncheckedAt(required().level())) {
            lastUnrecordedIndex = kept.applied().index();
        }
        lastSnapshot = kept.snapshot();
    }

    @Override
    public void restore(SnapshotMetadata metadata, InputStream data) throws IOException {
        load(metadata, data, true);
        lastSnapshot = metadata;
    }

    private void load(SnapshotMetadata metadata, InputStream data, boolean hasApplicationState) throws IOException {
        // Drop the old sessions first, because a small heap cannot hold them together with the snapshot's. If the
        // restore fails, the member stops anyway.
        sessions.restore(ClientSessionTable.none());
        SnapshotHeader head = format.readHead(data, metadata.confState(), membership.table());
        Check.that(
                head.table().matches(metadata.confState()),
                "the members of the snapshot at %d do not match its configuration",
                metadata.index());
        InputStream body = sizeTracker.onRestore(data);
        // Term 1 has only the bootstrap entries, so its snapshot is no evidence that commands have run without effects.
        if (head.effects() || metadata.term() > 1) {
            effects.restore(head.effects() ? restoreProgress.watch(body) : null);
        }
        if (hasApplicationState) {
            InputStream state = replayedKind.onSnapshot(metadata.index(), restoreProgress.watch(body));
            RecordCodecScope.run(records, () -> stubs.restore(metadata.index(), head.checkpoint(), state, required()));
        }
        skips.restoredTo(metadata.index());
        outcomes.onRestore(head.unchecked(), hasApplicationState ? metadata.index() : 0);
        sessions.restore(head.sessions());
        onSessions.accept(sessions);
        AppliedEntryHashChain.Point point = head.hash();
        // If the snapshot contains no hash of the applied entries, start a new hash at the snapshot's index. The new
        // hash cannot be compared with those of members that started hashing at an earlier index.
        hash.restore(point == null ? new AppliedEntryHashChain.Point(metadata.index(), metadata.index(), 0) : point);
        if (hasApplicationState && stateText != null && LOG.isDebugEnabled()) {
            LOG.debug("the snapshot at {} is restored: {}", metadata.index(), ApplicationCodeInvoker.format(stateText));
        }
        changed(metadata.index(), head.table(), metadata.confState());
    }

    @Override
    public void end() {
        snapshots.end();
    }

    /**
     * Returns the total number of snapshot bytes that restores have read since startup. May be called from any thread.
     */
    public long restoredBytes() {
        return restoreProgress.bytes();
    }
}
