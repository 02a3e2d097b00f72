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
 * Carries what a member's {@link AgreementStore} knows through a backup. Each digest that the member has agreed with gets one byte in its
 * context, behind the time if that is there. An instance collects those of one log during its restore.
 */
public final class AgreedDigests {
    private static final byte FLAG = 'A';

    private AgreementStore.Range range = AgreementStore.Range.EMPTY;
    private boolean hasSeenOther;

    /** Returns an entry as a backup has it. */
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

    /** Takes the next entry of a backup, and returns it as a log has it. */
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
        range = new AgreementStore.Range(after, Math.max(range.last(), digest.last()), 0, 0);
        return withContext(entry, place == 0 ? null : Arrays.copyOf(context, place));
    }

    /** What the restored member begins with. It ends within its log, even if the backup's member had gone on. */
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
            // It is of a later level, or damaged. The backup's required version or its checksum tells that.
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
