package dev.coracle.internal.effects.state;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Topic;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the effects of one command, and adds them to the state if the command returns. Applier thread only. */
final class Recorder<C> implements Effects<C> {
    /** Begins the names of the application's timers, which may be empty. */
    private static final String OF_COMMAND = "c";

    /** The same for a name with half a surrogate pair, which UTF-8 would confuse with others. */
    private static final String OF_MALFORMED_NAME = "m";

    /** Begins the names of the timers that return a message which cannot be sent. */
    static final String OF_RETURN = "r";

    private final EffectState state;
    private final Codec<C> commands;
    private final EntryInfo entry;
    private final long term;

    /** The changes of the state, in the order of the calls. Null once the command has ended. */
    private @Nullable List<Runnable> changes = new ArrayList<>();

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
        Item item = item(now().toEpochMilli(), "", topic.codec().encode(event));
        changes().add(() -> state.outboxes.add(Address.ofTopic(topic.name()), item));
    }

    @Override
    public void schedule(String name, Instant time, C command) {
        Item timer = item(millisRoundedUp(time), timerName(name), commands.encode(command));
        changes().add(() -> state.timers.put(timer));
    }

    private static long millisRoundedUp(Instant time) {
        long seconds = Math.max(Long.MIN_VALUE / 2000, Math.min(time.getEpochSecond(), Long.MAX_VALUE / 2000));
        return seconds * 1000 + (time.getNano() + 999_999) / 1_000_000;
    }

    @Override
    public void cancel(String name) {
        String timer = timerName(name);
        changes().add(() -> state.timers.remove(timer));
    }

    private static String timerName(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (new String(bytes, StandardCharsets.UTF_8).equals(name)) {
            return OF_COMMAND + Item.nameOf(bytes);
        }
        ByteBuffer chars = ByteBuffer.allocate(Character.BYTES * name.length());
        chars.asCharBuffer().put(name);
        return OF_MALFORMED_NAME + Item.nameOf(chars.array());
    }

    @Override
    public <T> void send(Recipient<T> recipient, T command) {
        byte[] bytes = recipient.commands().encode(command);
        boolean isAlone = state.origin.group().isEmpty();
        if (isAlone || bytes.length > MAX_MESSAGE_BYTES) {
            String reason = isAlone
                    ? "only the groups of a RaftHost can send messages"
                    : "message: " + bytes.length + " bytes, must not exceed " + MAX_MESSAGE_BYTES;
            Item timer = item(
                    now().toEpochMilli(),
                    OF_RETURN + nextId(),
                    Message.returnOf(bytes, recipient.name(), reason, 0).encode());
            changes().add(() -> state.timers.put(timer));
            return;
        }
        Message message = new Message(
                recipient.keyHash(), recipient.commandVersion().applyAsInt(command), recipient.type(), bytes);
        Item item = item(now().toEpochMilli(), "", message.encode());
        changes().add(() -> state.outboxes.add(state.outboxes.addressOf(recipient.name(), recipient.keyHash()), item));
    }

    @Override
    public long backlog(Recipient<?> recipient) {
        var unused = changes();
        return state.outboxes.backlog(recipient.name(), recipient.keyHash());
    }

    private Item item(long timeMillis, String name, byte[] payload) {
        return new Item(nextId(), timeMillis, name, payload);
    }

    private EffectId nextId() {
        return new EffectId(term, entry.index(), changes().size());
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
            state.changed();
        }
    }

    void close() {
        changes = null;
    }
}
