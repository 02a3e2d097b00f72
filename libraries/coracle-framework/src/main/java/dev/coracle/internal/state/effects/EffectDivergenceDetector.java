package dev.coracle.internal.state.effects;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.state.machine.EffectStateHandler;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this member's effects (the events, messages and timers that commands produce) differ from the effect
 * checksums (digests) in the log.
 *
 * <p>If the member's effects matched the same digest before a restart, then its application has changed, and the member
 * refuses to start. In all other cases the member keeps running, and records a {@link Mismatch}.
 *
 * <p>Only the accessors may be called from outside the state machine's thread.
 */
public final class EffectDivergenceDetector {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final String GUIDE =
            "See \"If a rule has changed by mistake\" in docs/guide/upgrades.md of Coracle's documentation";

    /**
     * An unresolved difference between this member's effects and their checksums (digests) in the log. While the
     * difference exists, the member carries out no effects, takes no snapshot, and does not record later digests as
     * matched. The differing effects are thus never persisted, so a restart with the correct application resolves the
     * difference.
     *
     * @param firstIndex the log index of the first digest that differed
     * @param latest the latest digest that differed
     * @param latestIndex the log index of {@code latest}
     */
    public record Mismatch(long firstIndex, EffectLogEntry.Digest latest, long latestIndex) {}

    private final EffectState state;
    private final int ownVersion;
    private final String group;
    private final ChecksumVerificationProgressFile store;

    /**
     * The range of log entries for which this member has produced effects that match the checksums in the log. Null
     * until the group starts to log such checksums.
     */
    private volatile ChecksumVerificationProgressFile.@Nullable Range agreed;

    /**
     * Whether, at startup, this member had a stored record of which log entries it had already verified. An operator
     * can delete that record to make the member accept effects that do not match the checksums in the log.
     */
    private boolean hadRange;

    private volatile @Nullable Mismatch mismatch;
    private volatile List<String> warnings = List.of();
    private Runnable onMismatch = () -> {};

    EffectDivergenceDetector(EffectState state, int ownVersion, String group, ChecksumVerificationProgressFile store) {
        this.state = state;
        this.ownVersion = ownVersion;
        this.group = group;
        this.store = store;
    }

    /**
     * Sets the listener that runs when this member's effects start to differ from the digests in the log. This method
     * must be called before the state machine's thread starts.
     */
    public void onMismatch(Runnable listener) {
        onMismatch = listener;
    }

    /**
     * Loads from disk the range of log entries whose effects this member has already verified. Called when the group
     * starts to write checksums of effects to its log.
     */
    void start() {
        if (agreed == null) {
            agreed = store.read();
            hadRange = agreed().last() != 0;
        }
    }

    /**
     * Handles a restored snapshot. The snapshot has replaced this member's pending effects, so any earlier mismatch
     * with the log is cleared.
     */
    void onRestore() {
        start();
        mismatch = null;
        warnings = List.of();
    }

    /**
     * Returns whether a snapshot may be taken. Snapshots are forbidden while this member's effects differ from their
     * checksums (digests) in the log. After a restart, they are also forbidden until the member has rechecked every
     * digest that it had checked before the restart.
     */
    boolean mayPin(long recordedIndex) {
        return mismatch == null && recordedIndex >= agreed().last();
    }

    void onDigest(EffectLogEntry.Digest digest, long index, boolean agrees) {
        if (!agrees) {
            onDifference(digest, index);
        } else if (mismatch == null && digest.last() > agreed().last()) {
            setAgreed(agreed().after(), digest.last());
        }
    }

    private void onDifference(EffectLogEntry.Digest digest, long index) {
        // If this member's side effects matched this checksum before its restart, its application has changed, so
        // refuse to start. Allow a rollback, though: an application that is older than the one that wrote the checksum
        // may produce different side effects.
        if (agreed().covers(digest) && ownVersion >= digest.applicationVersion()) {
            throw new EffectStateHandler.MismatchException(describe(digest)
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
     * Returns whether this member may keep its own events, messages and timers although no voter's effects match the
     * given digest (checksum) in the log. That depends on how this member's application version compares with the
     * version that wrote the digest:
     *
     * <ul>
     *   <li>If it is older, the result is true.
     *   <li>If it is newer, the result is false. The upgrade has changed the effects and must be rolled back.
     *   <li>If it is equal, the result is true unless this member is the only voter, and so wrote the digest itself. An
     *       operator can make the result true even then, by deleting the member's record of matched digests.
     * </ul>
     */
    public boolean mayAccept(EffectLogEntry.Digest digest, boolean isOnlyVoter) {
        return ownVersion < digest.applicationVersion()
                || (ownVersion == digest.applicationVersion() && !(isOnlyVoter && hadRange));
    }

    /**
     * Resolves the current mismatch by treating this member's effects as correct, although they differ from the
     * checksums in the log. The member resumes carrying out effects, and keeps reporting a warning.
     */
    public void accept() {
        EffectLogEntry.Digest digest = Objects.requireNonNull(mismatch).latest;
        setAgreed(digest.last(), Math.max(digest.last(), agreed().last()));
        warnOfAcceptance(digest);
        mismatch = null;
    }

    private void setAgreed(long after, long last) {
        ChecksumVerificationProgressFile.Range range = new ChecksumVerificationProgressFile.Range(after, last);
        store.write(range);
        agreed = range;
    }

    private void warnOfAcceptance(EffectLogEntry.Digest digest) {
        warn(describe(digest)
                + "No voter matched the log, so this member has accepted the difference. Effects may have been repeated"
                + " or lost: check `cluster effects` and `cluster verify`. ");
    }

    private void warn(String text) {
        warnings = List.of(text + GUIDE);
        LOG.error("{}{}", group.isEmpty() ? "" : "\"" + group + "\": ", warnings.get(0));
    }

    private String describe(EffectLogEntry.Digest digest) {
        return "this application (version " + ownVersion + ") gives the entries " + (digest.after() + 1) + " to "
                + digest.last() + " other effects than the log records (version " + digest.applicationVersion()
                + "). Pending from them here: " + state.describePending(digest.after(), digest.last())
                + ". This also happens to an unchanged application whose effects depend on the order of a set or map, a setting, a clock"
                + " or randomness. ";
    }

    private String adviceToAccept() {
        return "delete " + store.location() + " and start again. ";
    }

    public ChecksumVerificationProgressFile.Range agreed() {
        return Objects.requireNonNullElse(agreed, ChecksumVerificationProgressFile.Range.EMPTY);
    }

    public @Nullable Mismatch mismatch() {
        return mismatch;
    }

    public List<String> warnings() {
        return warnings;
    }
}
