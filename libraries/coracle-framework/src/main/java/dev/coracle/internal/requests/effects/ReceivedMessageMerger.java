package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.state.effects.EffectLogEntry.Receive;
import dev.coracle.internal.state.effects.MessagePayload;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Merges the log entries of consecutive messages to a shard of entities. Requires level 11. */
final class ReceivedMessageMerger {
    private ReceivedMessageMerger() {}

    /** Returns entries with the effect of the given ones, which must be consecutive entries of one sender. */
    static List<Receive> merge(List<Receive> entries, Function<List<byte[]>, byte[]> mergeCommands)
            throws MalformedException {
        List<Receive> merged = new ArrayList<>();
        for (int next = 0; next < entries.size(); ) {
            Receive first = entries.get(next);
            List<byte[]> commands = leadingCommands(entries.subList(next, entries.size()));
            next += Math.max(1, commands.size());
            merged.add(
                    commands.size() < 2
                            ? first
                            : first.mergedUpTo(entries.get(next - 1).id(), mergeCommands.apply(commands)));
        }
        return merged;
    }

    /** Returns the commands of the first entries, as far as they can share an entry. */
    private static List<byte[]> leadingCommands(List<Receive> entries) throws MalformedException {
        List<byte[]> commands = new ArrayList<>();
        long bytes = 0;
        for (Receive entry : entries) {
            MessagePayload message = MessagePayload.decode(entry.message());
            bytes += message.body().length;
            // Only the predecessor shows that no part of a merged entry has been received before.
            boolean isOrdered = entry.predecessor() != null && entry.id().isAfter(entry.predecessor());
            if (!isOrdered
                    || message.isReturn()
                    || !entry.refusal().isEmpty()
                    || bytes > ProposalThrottle.SURPRISE_BYTES) {
                break;
            }
            commands.add(message.body());
        }
        return commands;
    }
}
