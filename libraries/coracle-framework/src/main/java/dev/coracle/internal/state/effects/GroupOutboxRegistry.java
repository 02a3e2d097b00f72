package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.base.GroupNames;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The pending events and messages of a group. Not thread-safe. */
final class GroupOutboxRegistry {
    /**
     * The outboxes, keyed by destination. The outbox for a group is kept even when it is empty. It remembers the ID of
     * the last message, which is sent along with the next message so that the recipient can detect lost messages.
     */
    private final NavigableMap<OutboxQueueId, OutboxQueue> outboxes = new TreeMap<>();

    /**
     * The number of shards of each recipient, by recipient name. The number is 0 if the recipient is a single group. A
     * recipient is absent until it has been looked up (resolved).
     */
    private final NavigableMap<String, Integer> shards = new TreeMap<>();

    /** The group that each message recipient's name refers to. A name is absent until it has been looked up. */
    final NavigableMap<String, RecipientNameBinding> bindings = new TreeMap<>();

    /** The total size of all outboxes. */
    private long bytes;

    long bytes() {
        return bytes;
    }

    NavigableMap<OutboxQueueId, OutboxQueue> all() {
        return outboxes;
    }

    /**
     * Returns the address of the outbox for a message to a recipient. If the recipient is a shard set and the message
     * has no key, the message is addressed to the first shard, which refuses it and returns it to the sender.
     */
    OutboxQueueId addressOf(String recipient, long keyHash) {
        Integer count = shards.get(recipient);
        if (count == null) {
            return new OutboxQueueId(OutboxQueueId.Kind.UNRESOLVED, recipient);
        }
        return OutboxQueueId.ofGroup(
                count == 0 ? recipient : GroupNames.shard(recipient, (int) (Math.max(0, keyHash) % count)));
    }

    long size(OutboxQueueId address) {
        OutboxQueue outbox = outboxes.get(address);
        return outbox == null ? 0 : outbox.size();
    }

    /**
     * Returns the number of pending messages to the recipient's shard for {@code keyHash}. If {@code keyHash} is
     * negative, returns the total for all of the recipient's shards.
     */
    long backlog(String recipient, long keyHash) {
        int count = shards.getOrDefault(recipient, 0);
        return keyHash >= 0 || count == 0
                ? size(addressOf(recipient, keyHash))
                : LongStream.range(0, count)
                        .map(shard -> size(addressOf(recipient, shard)))
                        .sum();
    }

    void add(OutboxQueueId address, PendingEffect item) {
        outboxes.computeIfAbsent(address, absent -> new OutboxQueue()).add(item);
        bytes += item.bytes();
    }

    void acknowledge(OutboxQueueId address, EffectId id) {
        OutboxQueue outbox = outboxes.get(address);
        if (outbox != null) {
            bytes -= outbox.bytes();
            outbox.acknowledge(id);
            bytes += outbox.bytes();
            if (outbox.size() == 0 && address.kind() == OutboxQueueId.Kind.TOPIC) {
                outboxes.remove(address);
            }
        }
    }

    /**
     * Resumes delivery to a recipient after an operator has accepted a message gap. A gap means that this group and the
     * recipient disagree on which message was delivered last. Does nothing if the gap has changed since the operator
     * saw it, or if the recipient is no longer known.
     */
    void closeGap(EffectLogEntry.CloseGap gap) {
        OutboxQueueId address = OutboxQueueId.ofGroup(gap.group());
        if (shards.containsKey(GroupNames.setOf(gap.group()))) {
            OutboxQueue outbox = outboxes.computeIfAbsent(address, absent -> new OutboxQueue());
            if (outbox.lastUpTo(gap.received().last()).equals(gap.delivered())) {
                acknowledge(address, gap.received().last());
                outbox.continueAfter(gap.received().last());
            }
        }
    }

    /**
     * Records how many shards a recipient has, unless that number is already known. Then moves each message that was
     * waiting for this information to the outbox of its shard.
     */
    void resolve(String recipient, int count) {
        shards.putIfAbsent(recipient, count);
        OutboxQueue waiting = outboxes.remove(new OutboxQueueId(OutboxQueueId.Kind.UNRESOLVED, recipient));
        for (int place = 0; waiting != null && place < waiting.size(); place++) {
            PendingEffect item = waiting.get(place);
            bytes -= item.bytes();
            add(addressOf(recipient, MessagePayload.keyHashOf(item.payload())), item);
        }
    }

    /** Returns the number of shards of each recipient that has been looked up so far, by recipient name. */
    Map<String, Integer> recipients() {
        return shards;
    }

    RecipientNameBinding bindingOf(String recipient) {
        return bindings.getOrDefault(recipient, RecipientNameBinding.NONE);
    }

    void bind(String recipient, RecipientNameBinding binding) {
        RecipientNameBinding known = bindingOf(recipient);
        if (known.cluster() != binding.cluster() || known.group() <= binding.group()) {
            bindings.put(recipient, binding);
        }
    }

    /**
     * Applies an {@link EffectLogEntry.Abandon} entry, which ends delivery to a recipient. Removes and returns
     * the undelivered messages to that recipient. If the recipient's name has not been resolved to a group yet,
     * messages with an ID above {@code last} are kept. Does nothing if the name no longer refers to the group
     * {@code expected}.
     */
    List<PendingEffect> abandon(String recipient, RecipientNameBinding expected, EffectId last) {
        List<PendingEffect> removed = new ArrayList<>();
        if (!bindingOf(recipient).equals(expected)) {
            return removed;
        }
        bindings.remove(recipient);
        Integer count = shards.remove(recipient);
        for (OutboxQueueId address : addressesOf(recipient, count)) {
            OutboxQueue outbox = outboxes.remove(address);
            for (int place = 0; outbox != null && place < outbox.size(); place++) {
                PendingEffect item = outbox.get(place);
                bytes -= item.bytes();
                if (count == null && item.id().isAfter(last)) {
                    add(address, item);
                } else {
                    removed.add(item);
                }
            }
        }
        return removed;
    }

    boolean hasPending(String recipient) {
        return addressesOf(recipient, shards.get(recipient)).stream().anyMatch(address -> size(address) > 0);
    }

    long countReturns(String recipient) {
        long count = 0;
        for (OutboxQueueId address : addressesOf(recipient, shards.get(recipient))) {
            OutboxQueue outbox = outboxes.get(address);
            for (int place = 0; outbox != null && place < outbox.size(); place++) {
                count += MessagePayload.typeOf(outbox.get(place).payload()).isEmpty() ? 1 : 0;
            }
        }
        return count;
    }

    private static List<OutboxQueueId> addressesOf(String recipient, @Nullable Integer count) {
        return count == null
                ? List.of(new OutboxQueueId(OutboxQueueId.Kind.UNRESOLVED, recipient))
                : GroupNames.ofSet(recipient, count).stream()
                        .map(OutboxQueueId::ofGroup)
                        .toList();
    }

    void dropMessages() {
        bindings.clear();
        outboxes.keySet().removeIf(address -> address.kind() != OutboxQueueId.Kind.TOPIC);
        shards.clear();
        bytes = outboxes.values().stream().mapToLong(OutboxQueue::bytes).sum();
    }

    EffectSnapshotSection pin() {
        Map<String, Integer> counts = new TreeMap<>(shards);
        Map<OutboxQueueId, EffectSnapshotSection> pinned = new TreeMap<>();
        outboxes.forEach((address, outbox) -> pinned.put(address, outbox.pin()));
        return out -> {
            out.writeInt(counts.size());
            for (Map.Entry<String, Integer> recipient : counts.entrySet()) {
                out.writeUTF(recipient.getKey());
                out.writeInt(recipient.getValue());
            }
            out.writeInt(pinned.size());
            for (Map.Entry<OutboxQueueId, EffectSnapshotSection> outbox : pinned.entrySet()) {
                out.writeByte(outbox.getKey().kind().number());
                out.writeUTF(outbox.getKey().name());
                outbox.getValue().write(out);
            }
        };
    }

    void read(DataInputStream in) throws IOException {
        for (int left = in.readInt(); left > 0; left--) {
            shards.put(in.readUTF(), in.readInt());
        }
        for (int left = in.readInt(); left > 0; left--) {
            OutboxQueueId.Kind kind = OutboxQueueId.Kind.of(in.readUnsignedByte());
            if (kind == null) {
                throw new IOException("the snapshot has a kind of effect that is not known here, update this node");
            }
            OutboxQueueId address = new OutboxQueueId(kind, in.readUTF());
            OutboxQueue outbox = OutboxQueue.read(in);
            outboxes.put(address, outbox);
            bytes += outbox.bytes();
        }
    }
}
