package dev.coracle.internal.effects.state;

import dev.coracle.EntryInfo;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.state.EffectHandler;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whose application has changed when a member's effects differ from those that the log records. A changed member stops. Any other
 * only warns, so that a changed leader cannot stop it. A member that cannot tell by itself is in {@link Doubt} until the voters have answered.
 * Applier thread only, but for the accessors.
 */
public final class ChangeDetector {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);
    private static final String GUIDE = "See \"Change a rule\" in docs/guide/upgrades.md of Coracle's documentation";
    private static final String IF_PREVIOUS = "If this is the previous application, ";
    private static final String REPLACE = "replace this member, or on a host run `cluster repair`. ";

    /**
     * Differences whose cause is open. Meanwhile nothing of them is stored, so that the previous application can still start.
     *
     * @param firstMillis the time of the entry {@code first}
     * @param isPinned whether a snapshot may have the effects of {@code first}
     * @param latestIndex the index of the entry {@code latest}
     */
    public record Doubt(
            EffectEntry.Digest first,
            long firstMillis,
            boolean isPinned,
            EffectEntry.Digest latest,
            long latestIndex) {}

    private final int ownVersion;
    private final String group;
    private final AgreementStore store;

    /** Null until the group records its effects. */
    private volatile AgreementStore.@Nullable Range agreed;

    private volatile List<String> warnings = List.of();

    /** The last entry with a command in this run's latest snapshot. */
    private long pinnedIndex;

    /** Invariant: while there is one, no snapshot is taken, and {@link #agreed} stays as it is. */
    private volatile @Nullable Doubt doubt;

    private Runnable onDoubt = () -> {};

    /** Whether a doubt of this run has ended without a stop. Further differences may just follow from that one. */
    private boolean hasAccepted;

    /** Whether the store had a range at the start. An operator deletes it to accept a difference. */
    private boolean hadRange;

    /** The last entry of the latest digest that has differed in this run. */
    private long differingIndex;

    ChangeDetector(int ownVersion, String group, AgreementStore store) {
        this.ownVersion = ownVersion;
        this.group = group;
        this.store = store;
    }

    /** Sets who is told that a doubt begins. Called before the applier runs. */
    public void onDoubt(Runnable listener) {
        onDoubt = listener;
    }

    /** Called when the group begins to record its effects. */
    void start() {
        if (agreed == null) {
            agreed = store.read();
            hadRange = agreed().last() != 0;
        }
    }

    /** Called for a snapshot of a group that records its effects. It replaces those that were in doubt. */
    void onRestore() {
        start();
        doubt = null;
    }

    /** False in a doubt, and in the replay of effects that were checked before. A snapshot could keep what a changed application made of them. */
    boolean mayPin(long recordedIndex) {
        return doubt == null && recordedIndex >= agreed().last();
    }

    void onPin(long lastIndex) {
        pinnedIndex = lastIndex;
    }

    /**
     * The version for this leader's digests. After a rollback it stays the higher one, since the members that still have that would otherwise
     * take themselves for the changed ones.
     */
    public int loggedVersion() {
        AgreementStore.Range range = agreed;
        return range == null ? ownVersion : Math.max(ownVersion, range.version());
    }

    void onDigest(EffectEntry.Digest entry, EntryInfo info, boolean agrees) {
        if (!agrees) {
            onDifference(entry, info);
        }
        if (doubt == null) {
            advanceTo(entry, agrees);
        }
    }

    private void advanceTo(EffectEntry.Digest entry, boolean agrees) {
        AgreementStore.Range before = Objects.requireNonNull(agreed);
        if (entry.last() > before.last()) {
            int version = agrees ? Math.min(ownVersion, entry.applicationVersion()) : 0;
            AgreementStore.Range range = new AgreementStore.Range(
                    agrees ? before.after() : entry.last(), entry.last(), Math.max(version, before.version()), 0);
            store.write(range);
            agreed = range;
        }
    }

    private void onDifference(EffectEntry.Digest entry, EntryInfo info) {
        stopIfChanged(entry);
        differingIndex = entry.last();
        Doubt open = doubt;
        if (open != null) {
            doubt = new Doubt(open.first, open.firstMillis, open.isPinned, entry, info.index());
        } else if (!hasAccepted && entry.last() > agreed().after()) {
            doubt = new Doubt(entry, EffectRules.millisOf(info), pinnedIndex > entry.after(), entry, info.index());
            onDoubt.run();
        }
        if (warnings.isEmpty()) {
            warnings = List.of(describe(entry)
                    + "A rule was changed, or depends on more than the log, so the members' states may differ. Give all members the"
                    + " same application, and compare them with `cluster verify`. " + GUIDE);
            LOG.error("{}{}", group.isEmpty() ? "" : "\"" + group + "\": ", warnings.get(0));
        }
    }

    private void stopIfChanged(EffectEntry.Digest entry) {
        AgreementStore.Range before = agreed();
        boolean isNewer = ownVersion > entry.applicationVersion();
        if (!isNewer && before.spoiled() == entry.last()) {
            throw new EffectHandler.MismatchException(describe(entry)
                    + "A changed application has written this member's snapshot before it stopped. The other members have the right state: "
                    + REPLACE + "If no other member is left, " + adviceToAccept() + GUIDE);
        }
        if (isNewer || (ownVersion == entry.applicationVersion() && before.covers(entry))) {
            if (pinnedIndex > entry.after()) {
                store.write(new AgreementStore.Range(before.after(), before.last(), before.version(), entry.last()));
            }
            throw changed(entry, isNewer ? "" : IF_PREVIOUS + adviceToAccept());
        }
    }

    /** Ends the doubt. The member goes on, and warns. */
    public void accept() {
        advanceTo(Objects.requireNonNull(doubt).latest, false);
        hasAccepted = true;
        doubt = null;
    }

    /**
     * Stores what the voters have agreed with, so that a restart or a recovery needs none of them. Returns the reason to stop.
     *
     * @param after the voters have agreed with the entries after this one, up to {@code last}
     */
    public EffectHandler.MismatchException onOutvoted(long after, long last) {
        Doubt open = Objects.requireNonNull(doubt);
        AgreementStore.Range before = agreed();
        store.write(new AgreementStore.Range(
                Math.max(after, before.after()),
                Math.max(last, before.last()),
                before.version(),
                open.isPinned ? open.first.last() : 0));
        return changed(
                open.first,
                IF_PREVIOUS
                        + "a majority of the voters has run the changed one: run `cluster snapshot` for each of them, and then "
                        + REPLACE);
    }

    /** The reason to stop for a digest that this member has logged itself; null if it has gone back, or its operator accepts the difference. */
    public EffectHandler.@Nullable MismatchException checkOwn(EffectEntry.Digest entry) {
        return hadRange && ownVersion == entry.applicationVersion()
                ? changed(entry, IF_PREVIOUS + adviceToAccept())
                : null;
    }

    private EffectHandler.MismatchException changed(EffectEntry.Digest entry, String furtherAdvice) {
        return new EffectHandler.MismatchException(describe(entry)
                + "It would repeat, lose or undo events, messages or timers. Nothing is lost: start the previous application"
                + " again, and let the new rule depend on EntryInfo.requiredApplicationVersion(). " + furtherAdvice
                + GUIDE);
    }

    private String describe(EffectEntry.Digest entry) {
        return "this application (version " + ownVersion + ") gives the entries " + (entry.after() + 1) + " to "
                + entry.last() + " other effects than the log records (version " + entry.applicationVersion() + "). ";
    }

    private String adviceToAccept() {
        return "delete " + store.location() + " and start again to accept the difference. ";
    }

    public AgreementStore.Range agreed() {
        return Objects.requireNonNullElse(agreed, AgreementStore.Range.EMPTY);
    }

    /** The member's effects have agreed with all digests after this entry. Applier thread only. */
    public long agreesAfter() {
        return Math.max(differingIndex, agreed().after());
    }

    public int ownVersion() {
        return ownVersion;
    }

    public @Nullable Doubt doubt() {
        return doubt;
    }

    public List<String> warnings() {
        return warnings;
    }
}
