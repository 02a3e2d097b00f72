package dev.coracle.internal.effects.state;

import dev.coracle.internal.base.Logging;
import dev.coracle.internal.state.EffectHandler;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whose application has changed when a member's effects differ from those that the log records. A changed member stops. Any other
 * only warns, so that a changed leader cannot stop it, and the previous application always starts. Applier thread only, but for the accessors.
 */
public final class ChangeDetector {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);
    private static final String GUIDE = "See \"Change a rule\" in docs/guide/upgrades.md of Coracle's documentation";

    private final int ownVersion;
    private final String group;
    private final AgreementStore store;

    /** Null until the group records its effects. */
    private volatile AgreementStore.@Nullable Range agreed;

    private volatile List<String> warnings = List.of();

    /** The last entry with a command in this run's latest snapshot. */
    private long pinnedIndex;

    ChangeDetector(int ownVersion, String group, AgreementStore store) {
        this.ownVersion = ownVersion;
        this.group = group;
        this.store = store;
    }

    /** Called when the group begins to record its effects, or restores a snapshot of a group that does. */
    void start() {
        if (agreed == null) {
            agreed = store.read();
        }
    }

    /** Whether the member replays effects that it has checked before. A snapshot could then keep what a changed application made of them. */
    boolean replays(long recordedIndex) {
        AgreementStore.Range range = agreed;
        return range != null && recordedIndex < range.last();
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

    void onDigest(EffectEntry.Digest entry, boolean agrees) {
        AgreementStore.Range before = Objects.requireNonNull(agreed);
        if (!agrees) {
            onDifference(entry, before);
        }
        if (entry.last() > before.last()) {
            int version = agrees ? Math.min(ownVersion, entry.applicationVersion()) : 0;
            AgreementStore.Range range = new AgreementStore.Range(
                    agrees ? before.after() : entry.last(), entry.last(), Math.max(version, before.version()), 0);
            store.write(range);
            agreed = range;
        }
    }

    private void onDifference(EffectEntry.Digest entry, AgreementStore.Range before) {

        String difference = "this application (version " + ownVersion + ") gives the entries " + (entry.after() + 1)
                + " to " + entry.last() + " other effects than the log records (version " + entry.applicationVersion()
                + "). ";
        if (ownVersion > entry.applicationVersion()
                || (ownVersion == entry.applicationVersion() && before.covers(entry))) {
            if (pinnedIndex > entry.after()) {
                store.write(new AgreementStore.Range(before.after(), before.last(), before.version(), entry.last()));
            }
            throw new EffectHandler.MismatchException(difference
                    + "It would repeat, lose or undo events, messages or timers. Nothing is lost: start the previous application"
                    + " again, and let the new rule depend on EntryInfo.requiredApplicationVersion(). "
                    + (ownVersion > entry.applicationVersion()
                            ? ""
                            : "If this is the previous application, " + adviceToAccept())
                    + GUIDE);
        }
        if (before.spoiled() == entry.last()) {
            throw new EffectHandler.MismatchException(difference
                    + "A changed application has written this member's snapshot before it stopped. The other members have the right state:"
                    + " replace this member, or on a host run `cluster repair`. If no other member is left, "
                    + adviceToAccept() + GUIDE);
        }
        if (warnings.isEmpty()) {
            warnings = List.of(difference
                    + "A rule was changed, or depends on more than the log, so the members' states may differ. Give all members the"
                    + " same application, and compare them with `cluster verify`. " + GUIDE);
            LOG.error("{}{}", group.isEmpty() ? "" : "\"" + group + "\": ", warnings.get(0));
        }
    }

    private String adviceToAccept() {
        return "delete " + store.location() + " and start again to accept the difference. ";
    }

    public AgreementStore.Range agreed() {
        return Objects.requireNonNullElse(agreed, AgreementStore.Range.EMPTY);
    }

    public List<String> warnings() {
        return warnings;
    }
}
