package dev.coracle.internal.effects.state;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Topic;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the effects of one command, and adds them to the state if the command returns. Applier thread only. */
final class Recorder<C> implements Effects<C> {

    private final EffectState state;
    private final Codec<C> commands;
    private final EntryInfo entry;
    private final long term;

    /** The changes of the state, in the order of the calls. Null once the command has ended. */
    private @Nullable List<Runnable> changes = new ArrayList<>();

    /** The calls so far. From level 8 on each kind is numbered by itself, so that a new event changes the id of no message. */
    private int events;

    private int messages;
    private int timers;

    /** See {@link EffectDigests}. */
    private long digest;

    Recorder(EffectState state, Codec<C> commands, EntryInfo entry, long term) {
        this.state = state;
        this.commands = commands;
        this.entry = entry;
        this.term = term;
    }

    @Override
    public EntryInfo entry() {
        return entry;
    }

    @Override
    public boolean areActive() {
        return state.origin.active();
    }

    @Override
    public <T> void emit(Topic<T> topic, T event) {
        byte[] bytes = topic.codec().encode(event);
        Item item = new Item(idOf(events++), now().toEpochMilli(), "", bytes);
        record(
                'e',
                item.id().position(),
                topic.name(),
                0,
                () -> state.outboxes.add(Address.ofTopic(topic.name()), item));
    }

    @Override
    public void schedule(String name, Instant time, C command) {
        byte[] bytes = commands.encode(command);
        Item timer = new Item(idOf(timers++), millisRoundedUp(time), TimerNames.of(name), bytes);
        record('t', timer.id().position(), timer.name(), timer.timeMillis(), () -> state.timers.put(timer));
    }

    private static long millisRoundedUp(Instant time) {
        long seconds = Math.max(Long.MIN_VALUE / 2000, Math.min(time.getEpochSecond(), Long.MAX_VALUE / 2000));
        return seconds * 1000 + (time.getNano() + 999_999) / 1_000_000;
    }

    @Override
    public void cancel(String name) {
        String timer = TimerNames.of(name);
        record('c', timers++, timer, 0, () -> state.timers.remove(timer));
    }

    @Override
    public <T> void send(Recipient<T> recipient, T command) {
        byte[] bytes = recipient.commands().encode(command);
        boolean isAlone = state.origin.group().isEmpty();
        if (isAlone || bytes.length > MAX_MESSAGE_BYTES) {
            String reason = isAlone
                    ? "only the groups of a RaftHost can send messages"
                    : "message: " + bytes.length + " bytes, must not exceed " + MAX_MESSAGE_BYTES;
            EffectId id = idOf(timers++);
            Item timer = new Item(
                    id,
                    now().toEpochMilli(),
                    TimerNames.OF_RETURN + id,
                    Message.returnOf(bytes, recipient.name(), reason, 0).encode());
            record('t', id.position(), timer.name(), timer.timeMillis(), () -> state.timers.put(timer));
            return;
        }
        Message message = new Message(
                recipient.keyHash(), recipient.commandVersion().applyAsInt(command), recipient.type(), bytes);
        Item item = new Item(idOf(messages++), now().toEpochMilli(), "", message.encode());
        record(
                'm',
                item.id().position(),
                recipient.name(),
                recipient.keyHash(),
                () -> state.outboxes.add(state.outboxes.addressOf(recipient.name(), recipient.keyHash()), item));
    }

    @Override
    public long backlog(Recipient<?> recipient) {
        var unused = changes();
        return state.outboxes.backlog(recipient.name(), recipient.keyHash());
    }

    private EffectId idOf(int positionInKind) {
        int position = state.isRecording() ? positionInKind : changes().size();
        return new EffectId(term, entry.index(), position);
    }

    private void record(char kind, int position, String name, long number, Runnable change) {
        changes().add(change);
        digest += EffectDigests.of(kind, position, name, number);
    }

    private List<Runnable> changes() {
        if (changes == null) {
            throw new IllegalStateException(
                    "the command of " + entry + " has ended; use its effects only within its apply");
        }
        return changes;
    }

    void commit() {
        List<Runnable> all = changes();
        if (!all.isEmpty() && areActive()) {
            synchronized (state) {
                all.forEach(Runnable::run);
            }
            state.digests.add(digest);
            state.changed();
        }
    }

    void close() {
        changes = null;
        // A changed application might give effects to a command that had none, or was refused.
        if (areActive()) {
            state.digests.add(0);
        }
    }
}
