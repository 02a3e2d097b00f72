package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.effects.state.AgreementStore;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.state.Envelope;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Preserves the contents of a member's {@link AgreementStore} across a backup and restore. In the backup, each digest
 * entry that matched the member's own effects is flagged with one byte in the entry's context, after the timestamp if
 * there is one. During a restore, an instance of this class collects the flags of one log.
 */
public final class AgreedDigests {
    private static final byte FLAG = 'A';

    private AgreementStore.Range range = AgreementStore.Range.EMPTY;
    private boolean hasSeenOther;

    /** Returns an entry in its backup form, which is flagged if it is a digest within the {@code agreed} range. */
    public static Entry flag(Entry entry, AgreementStore.Range agreed) {
        EffectEntry.Digest digest = digestIn(entry);
        if (digest == null || !agreed.covers(digest)) {
            return entry;
        }
        byte[] context = Objects.requireNonNullElse(entry.context(), new byte[0]);
        byte[] flagged = Arrays.copyOf(context, placeIn(context) + 1);
        flagged[placeIn(context)] = FLAG;
        return withContext(entry, flagged);
    }

    /** Records and removes the flag of the next entry of a backup, and returns the entry in its log form. */
    public Entry take(Entry entry) {
        EffectEntry.Digest digest = digestIn(entry);
        if (digest == null) {
            return entry;
        }
        byte[] context = Objects.requireNonNullElse(entry.context(), new byte[0]);
        int place = placeIn(context);
        if (context.length == place || context[place] != FLAG) {
            hasSeenOther = true;
            return entry;
        }
        long after = range.last() == 0 && hasSeenOther ? digest.after() : range.after();
        range = new AgreementStore.Range(after, Math.max(range.last(), digest.last()));
        return withContext(entry, place == 0 ? null : Arrays.copyOf(context, place));
    }

    /**
     * Returns the range of matching digests with which the restored member starts. The range ends within the restored
     * log, even if the backed-up member had progressed further.
     */
    public AgreementStore.Range range() {
        return range;
    }

    private static EffectEntry.@Nullable Digest digestIn(Entry entry) {
        byte[] data = entry.data();
        if (entry.type() != EntryType.NORMAL || data == null || data.length == 0 || data[0] != Envelope.EFFECTS) {
            return null;
        }
        try {
            return EffectEntry.decode(data) instanceof EffectEntry.Digest digest ? digest : null;
        } catch (MalformedException e) {
            // The entry has a later format level or is corrupt. The backup's version check or checksum reports that.
            return null;
        }
    }

    private static int placeIn(byte[] context) {
        return context.length < Long.BYTES ? 0 : Long.BYTES;
    }

    private static Entry withContext(Entry entry, byte @Nullable [] context) {
        return new Entry(entry.term(), entry.index(), entry.type(), entry.data(), context);
    }
}
