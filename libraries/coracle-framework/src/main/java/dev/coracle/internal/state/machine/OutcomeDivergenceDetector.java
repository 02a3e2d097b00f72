package dev.coracle.internal.state.machine;

import dev.coracle.EntryInfo;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.node.Failure;
import dev.coracle.raft.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers whether this member's state machine has applied or refused each command, until an {@link OutcomeRecord}
 * confirms or contradicts that. Only the leader that responded to a command records its outcome, and only in the
 * command's term. Outcomes that have no record when their term ends are trusted.
 *
 * <p>The public methods are thread-safe. The others are used on the state machine's thread.
 */
public final class OutcomeDivergenceDetector {
    /** The maximum number of entries that wait for a record. Beyond that, they are trusted. */
    private static final int MAX_OPEN = 1 << 22;

    private static final int INITIAL_CAPACITY = 64;
    private static final String GUIDE = "See \"Change a rule\" in docs/guide/upgrades.md of Coracle's documentation";

    private final boolean isEnabled;
    private final OutcomeAcceptanceFiles acceptances;
    private final MemberLogger log;

    // The outcomes of the entries from "first" on that have no record yet. All belong to "term". Only the state
    // machine's thread changes these fields, under this object's lock.
    private byte[] open = new byte[INITIAL_CAPACITY];
    private int size;
    private long first;
    private long term;

    /** The latest term in which this process has led, and so has responded to the commands. */
    private volatile long ledTerm;

    private volatile @Nullable String difference;
    private volatile List<String> warnings = List.of();

    /** The description of the first difference that was not accepted. */
    private String firstDifference = "";

    /** The index up to which an operator has accepted differences, or -1 until the first difference. */
    private long acceptedIndex = -1;

    /** The index of the snapshot that the state was restored from. No replay changes an outcome up to there. */
    private long restoredIndex;

    private Runnable onUnrecorded = () -> {};
    private LongSupplier commitIndex = () -> 0;

    /** Creates a detector, which does nothing unless it is enabled. */
    public OutcomeDivergenceDetector(boolean isEnabled, OutcomeAcceptanceFiles acceptances, MemberLogger log) {
        this.isEnabled = isEnabled;
        this.acceptances = acceptances;
        this.log = log;
    }

    /**
     * Connects the detector to its node. Called before the state machine's thread starts.
     *
     * @param listener called when this member, as leader, begins to have outcomes to record
     */
    public void connect(Runnable listener, LongSupplier commit) {
        onUnrecorded = listener;
        commitIndex = commit;
    }

    /** Called before any entry of a term in which this member leads is applied. */
    public void onElected(long newTerm) {
        ledTerm = newTerm;
    }

    /** Returns whether a group at the given level records its outcomes. */
    public boolean isActiveAt(int level) {
        return isEnabled && level >= CompatibilityVersion.LEVEL_11.level();
    }

    /** Returns whether a group has rules of its own, but a level that is too low to record their outcomes. */
    boolean isUncheckedAt(int level) {
        return isEnabled && !isActiveAt(level);
    }

    /** Checks the record in an entry's context, if there is one. Called before the entry is applied. */
    void onEntry(long entryTerm, byte @Nullable [] context) {
        if (entryTerm != term) {
            reset(entryTerm);
        }
        OutcomeRecord record = size == 0 ? null : OutcomeRecord.in(context);
        if (record != null) {
            long last = Math.min(record.last(), first + size - 1);
            for (long index = Math.max(first, record.first()); index <= last; index++) {
                byte own = open[(int) (index - first)];
                byte recorded = record.outcomes()[(int) (index - record.first())];
                if (own != recorded && own != OutcomeRecord.NONE && recorded != OutcomeRecord.NONE) {
                    onDifference(index, own);
                }
            }
            // Do this last, because it allows a snapshot.
            dropTo(last);
        }
    }

    private synchronized void reset(long newTerm) {
        term = newTerm;
        size = 0;
    }

    private synchronized void dropTo(long index) {
        int count = (int) Math.max(0, index - first + 1);
        first += count;
        size -= count;
        System.arraycopy(open, count, open, 0, size);
    }

    private void onDifference(long index, byte own) {
        if (acceptedIndex < 0) {
            acceptedIndex = acceptances.acceptedIndex();
        }
        if (index <= acceptedIndex) {
            if (warnings.isEmpty()) {
                warnings = List.of(describe(index, own) + "An operator has accepted the differences up to entry "
                        + acceptedIndex + ". Run `cluster snapshot` for every member, and then `cluster verify`");
                log.warn("{}", warnings.get(0));
            }
            return;
        }
        boolean isFirst = difference == null;
        if (isFirst) {
            firstDifference = describe(index, own)
                    + (index <= restoredIndex
                            ? "This member's snapshot already contains that outcome, so replace the member with one that"
                                    + " runs the previous application. "
                            : "Start the previous application again. ");
        }
        difference = firstDifference + GUIDE
                + ". This member still votes, but serves no requests and takes no snapshot. Only if no build of the"
                + " application matches the log, "
                + acceptances.adviceToAccept(Math.max(index, commitIndex.getAsLong()));
        if (isFirst) {
            log.error("{}", difference);
        }
    }

    private static String describe(long index, byte own) {
        boolean refuses = own == OutcomeRecord.REFUSED;
        return "this application " + (refuses ? "refuses" : "applies") + " the command of entry " + index
                + ", which the leader has " + (refuses ? "applied" : "refused")
                + ", so a rule has changed or is not deterministic. ";
    }

    /** Notes what the state machine has done with an entry's command. */
    void add(EntryInfo entry, byte outcome) {
        if (!isActiveAt(entry.requiredLevel())) {
            return;
        }
        boolean wasEmpty;
        synchronized (this) {
            wasEmpty = size == 0 || entry.index() - first >= MAX_OPEN;
            if (wasEmpty) {
                first = entry.index();
                size = 0;
            }
            int place = (int) (entry.index() - first);
            if (place >= open.length) {
                open = Arrays.copyOf(open, Math.min(2 * place, MAX_OPEN));
            }
            for (; size < place; size++) {
                open[size] = OutcomeRecord.NONE;
            }
            open[place] = outcome;
            size = place + 1;
        }
        if (wasEmpty && term == ledTerm) {
            onUnrecorded.run();
        }
    }

    /** Returns whether the entry that is being applied has reached the state machine. */
    boolean hasOutcome(long index) {
        return size > 0 && index == first + size - 1;
    }

    /** Returns the index of the last entry whose outcome this member should record as leader, or 0. */
    public synchronized long lastUnrecorded() {
        return size > 0 && term == ledTerm && difference == null ? first + size - 1 : 0;
    }

    /** Returns the record that this leader should log in a context of at most {@code maxBytes}, or null. */
    public synchronized @Nullable OutcomeRecord nextRecord(int maxBytes) {
        return lastUnrecorded() == 0 ? null : new OutcomeRecord(first, Arrays.copyOf(open, size)).prefix(maxBytes);
    }

    /** Returns whether another member's record of an entry up to {@code index} may still arrive in the given term. */
    public synchronized boolean awaitsRecord(long index, long currentTerm) {
        return size > 0 && first <= index && term == currentTerm && term != ledTerm && difference == null;
    }

    /** Returns the error message if an outcome differs from the log, and otherwise null. */
    public @Nullable String difference() {
        return difference;
    }

    /** Returns the failure for a request that this member must not serve because an outcome differs, or null. */
    public @Nullable Failure refusal() {
        String text = difference;
        return text == null ? null : ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, text);
    }

    public List<String> warnings() {
        return warnings;
    }

    /**
     * Returns the outcomes that have no record, as a context that has their term in place of the time. A snapshot
     * stores them, because it may have to take effect before the record arrives. The leader's does so too, so that all
     * snapshots of one index are equal.
     */
    Bytes unchecked() {
        return size == 0 ? Bytes.EMPTY : Bytes.of(new OutcomeRecord(first, Arrays.copyOf(open, size)).toContext(term));
    }

    /**
     * Replaces all outcomes with the {@link #unchecked} ones of a state that has been loaded.
     *
     * @param snapshotIndex the state's index, or 0 if it was kept at a clean stop and is not a snapshot
     */
    synchronized void onRestore(Bytes unchecked, long snapshotIndex) {
        restoredIndex = snapshotIndex;
        reset(0);
        difference = null;
        byte[] context = unchecked.array();
        OutcomeRecord kept = OutcomeRecord.in(context);
        if (kept != null) {
            term = ByteBuffer.wrap(context).getLong();
            first = kept.first();
            open = kept.outcomes();
            size = open.length;
        }
    }
}
