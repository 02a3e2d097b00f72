package dev.coracle.internal.effects.state;

import dev.coracle.internal.base.FrameworkLogging;
import dev.coracle.internal.state.EffectHandler;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reacts when this member's effects differ from a digest in the log. If the member matched that digest before its restart, the start is
 * refused. Otherwise the member keeps running with a {@link Mismatch}. Applier thread only, except for the accessors.
 */
public final class EffectMismatchDetector {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final String GUIDE =
            "See \"If a rule has changed by mistake\" in docs/guide/upgrades.md of Coracle's documentation";

    /**
     * An unresolved difference from the log. While it lasts, the member withholds its effects, takes no snapshot and stores no agreement, so
     * a restart with the right application resolves it.
     *
     * @param firstIndex the index of the first digest entry that differed
     * @param latest the latest digest that differed
     * @param latestIndex the index of that digest's entry
     */
    public record Mismatch(long firstIndex, EffectEntry.Digest latest, long latestIndex) {}

    private final EffectState state;
    private final int ownVersion;
    private final String group;
    private final MatchedDigestStore store;

    /** Null until the group records its effects. */
    private volatile MatchedDigestStore.@Nullable Range agreed;

    /** Whether the store had a range at the start. An operator deletes the range to accept a difference. */
    private boolean hadRange;

    private volatile @Nullable Mismatch mismatch;
    private volatile List<String> warnings = List.of();
    private Runnable onMismatch = () -> {};

    EffectMismatchDetector(EffectState state, int ownVersion, String group, MatchedDigestStore store) {
        this.state = state;
        this.ownVersion = ownVersion;
        this.group = group;
        this.store = store;
    }

    /** Sets the listener for the beginning of a mismatch. Called before the applier runs. */
    public void onMismatch(Runnable listener) {
        onMismatch = listener;
    }

    /** Called when the group begins to record its effects. */
    void start() {
        if (agreed == null) {
            agreed = store.read();
            hadRange = agreed().last() != 0;
        }
    }

    /** Called after a snapshot with digests has replaced the state, and with it any effects that differed. */
    void onRestore() {
        start();
        mismatch = null;
        warnings = List.of();
    }

    /** Returns false during a mismatch, and until all digests that matched before the restart are checked again. */
    boolean mayPin(long recordedIndex) {
        return mismatch == null && recordedIndex >= agreed().last();
    }

    void onDigest(EffectEntry.Digest digest, long index, boolean agrees) {
        if (!agrees) {
            onDifference(digest, index);
        } else if (mismatch == null && digest.last() > agreed().last()) {
            setAgreed(agreed().after(), digest.last());
        }
    }

    private void onDifference(EffectEntry.Digest digest, long index) {
        // A lower version is not refused: after a rollback, the stored agreement belongs to the newer application.
        if (agreed().covers(digest) && ownVersion >= digest.applicationVersion()) {
            throw new EffectHandler.MismatchException(describe(digest)
                    + "It would repeat, lose or undo events, messages or timers. If a rule has changed, start the previous application"
                    + " again, and let the new rule depend on EntryInfo.requiredApplicationVersion(). If this application is the right one, "
                    + adviceToAccept() + GUIDE);
        }
        Mismatch open = mismatch;
        if (open != null) {
            mismatch = new Mismatch(open.firstIndex, digest, index);
        } else if (digest.last() > agreed().after() || ownVersion > digest.applicationVersion()) {
            mismatch = new Mismatch(index, digest, index);
            warn(describe(digest)
                    + "This member still votes, but withholds its effects and takes no snapshot. If it was upgraded,"
                    + " start the previous application again. If it is the only voter and this application is the right one, "
                    + adviceToAccept());
            onMismatch.run();
        } else if (warnings.isEmpty()) {
            warnOfAcceptance(digest);
        }
    }

    /**
     * Returns whether the mismatch may be accepted if no voter matches the log. An upgraded application must be rolled back instead. An only
     * voter logged the digest itself, although a power failure may have removed that from its store.
     */
    public boolean mayAccept(EffectEntry.Digest digest, boolean isOnlyVoter) {
        return ownVersion < digest.applicationVersion()
                || (ownVersion == digest.applicationVersion() && !(isOnlyVoter && hadRange));
    }

    /** Ends the mismatch. The member carries out its own effects from now on, and keeps a warning. */
    public void accept() {
        EffectEntry.Digest digest = Objects.requireNonNull(mismatch).latest;
        setAgreed(digest.last(), Math.max(digest.last(), agreed().last()));
        warnOfAcceptance(digest);
        mismatch = null;
    }

    private void setAgreed(long after, long last) {
        MatchedDigestStore.Range range = new MatchedDigestStore.Range(after, last);
        store.write(range);
        agreed = range;
    }

    private void warnOfAcceptance(EffectEntry.Digest digest) {
        warn(describe(digest)
                + "No voter matched the log, so this member has accepted the difference. Effects may have been repeated"
                + " or lost: check `cluster effects` and `cluster verify`. ");
    }

    private void warn(String text) {
        warnings = List.of(text + GUIDE);
        LOG.error("{}{}", group.isEmpty() ? "" : "\"" + group + "\": ", warnings.get(0));
    }

    private String describe(EffectEntry.Digest digest) {
        return "this application (version " + ownVersion + ") gives the entries " + (digest.after() + 1) + " to "
                + digest.last() + " other effects than the log records (version " + digest.applicationVersion()
                + "). Pending from them here: " + state.describePending(digest.after(), digest.last())
                + ". This also happens to an unchanged application whose effects depend on the order of a set or map, a setting, a clock"
                + " or randomness. ";
    }

    private String adviceToAccept() {
        return "delete " + store.location() + " and start again. ";
    }

    public MatchedDigestStore.Range agreed() {
        return Objects.requireNonNullElse(agreed, MatchedDigestStore.Range.EMPTY);
    }

    public int ownVersion() {
        return ownVersion;
    }

    public @Nullable Mismatch mismatch() {
        return mismatch;
    }

    public List<String> warnings() {
        return warnings;
    }
}
