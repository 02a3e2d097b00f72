package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ShardRequest;
import java.util.ArrayList;
import java.util.List;

/** The outgoing events and messages of a command or a batch. */
public final class OutgoingEventsAndMessages {
    final List<Batch.Emit> events = new ArrayList<>();
    final List<Batch.Send> messages = new ArrayList<>();
    private long bytes;

    public void add(Batch.Emit event) {
        events.add(event);
        bytes += event.bytes();
    }

    public void add(Batch.Send message) {
        messages.add(message);
        bytes += message.bytes();
    }

    public void addAll(OutgoingEventsAndMessages later) {
        later.events.forEach(this::add);
        later.messages.forEach(this::add);
    }

    public int messageCount() {
        return messages.size();
    }

    public void setDoublings(int count) {
        messages.replaceAll(message -> Batch.Send.of(
                message.shards(),
                message.type(),
                ((Letter) ShardRequest.CODEC.decode(message.letter())).withDoublings(count)));
    }

    public long bytes() {
        return bytes;
    }
}
