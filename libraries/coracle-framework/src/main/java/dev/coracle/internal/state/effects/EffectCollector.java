package dev.coracle.internal.state.effects;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Topic;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the effects that one command requests. If the command returns normally, the effects are added to the group's
 * state, and to the group's running checksum (digest) of effects.
 *
 * <p>From version 9 of the data format on, the effects are first put in a {@linkplain #normalize canonical order}. That
 * order and the numbering of the effects are part of the log format. Used only by the state machine's thread.
 */
final class EffectCollector<C> implements Effects<C> {
    /**
     * The kind of a call on {@link Effects}. Each kind has a {@code code}, which represents it in the checksum of the
     * effects. It also has a {@code counter}, the index of the counter that numbers calls of this kind.
     */
    private enum Kind {
        EVENT('e', 0),
        MESSAGE('m', 1),
        TIMER('t', 2),
        /**
         * An internal timer for a message that cannot be sent. When the timer fires, the message is returned to its
         * sender.
         */
        RETURN('t', 2),
        CANCEL('c', 2);

        static final int COUNTERS = 3;

        final char code;
        final int counter;

        Kind(char code, int counter) {
            this.code = code;
            this.counter = counter;
        }
    }

    /**
     * One call that a command has made to publish an event, send a message, or schedule or cancel a timer.
     *
     * @param name the topic, recipient or timer
     * @param number the key hash of a message, or the due time of a timer; otherwise 0
     * @param outbox the outbox of an event or message; otherwise null
     */
    // An array component is harmless in this record, because equals() is never called.
    @SuppressWarnings("ArrayRecordComponent")
    private record Call(
            Kind kind,
            String name,
            long number,
            byte[] payload,
            @Nullable OutboxQueueId outbox) {
        Call(Kind kind, String name, long number, byte[] payload) {
            this(kind, name, number, payload, null);
        }
    }

    private static final byte[] NO_PAYLOAD = {};

    private final EffectState state;
    private final Codec<C> commands;
    private final EntryInfo entry;
    private final long term;

    /**
     * The calls that the command has made so far to emit events, send messages or change timers. Null once the command
     * has ended.
     */
    private @Nullable List<Call> calls = new ArrayList<>();

    EffectCollector(EffectState state, Codec<C> commands, EntryInfo entry, long term) {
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
        calls().add(new Call(
                Kind.EVENT, topic.name(), 0, topic.codec().encode(event), OutboxQueueId.ofTopic(topic.name())));
    }

    @Override
    public void schedule(String name, Instant time, C command) {
        calls().add(new Call(Kind.TIMER, TimerNameCodec.of(name), millisRoundedUp(time), commands.encode(command)));
    }

    private static long millisRoundedUp(Instant time) {
        long seconds = Math.max(Long.MIN_VALUE / 2000, Math.min(time.getEpochSecond(), Long.MAX_VALUE / 2000));
        return seconds * 1000 + (time.getNano() + 999_999) / 1_000_000;
    }

    @Override
    public void cancel(String name) {
        calls().add(new Call(Kind.CANCEL, TimerNameCodec.of(name), 0, NO_PAYLOAD));
    }

    @Override
    public <T> void send(Recipient<T> recipient, T command) {
        byte[] bytes = recipient.commands().encode(command);
        boolean isAlone = state.origin.group().isEmpty();
        if (isAlone || bytes.length > MAX_MESSAGE_BYTES) {
            String reason = isAlone
                    ? "only the groups of a RaftHost can send messages"
                    : "message: " + bytes.length + " bytes, must not exceed " + MAX_MESSAGE_BYTES;
            MessagePayload returned = MessagePayload.returnOf(bytes, recipient.name(), reason, 0);
            calls().add(new Call(Kind.RETURN, "", now().toEpochMilli(), returned.encode()));
            return;
        }
        MessagePayload message = new MessagePayload(
                recipient.keyHash(), recipient.commandVersion().applyAsInt(command), recipient.type(), bytes);
        OutboxQueueId outbox = state.outboxes.addressOf(recipient.name(), recipient.keyHash());
        calls().add(new Call(Kind.MESSAGE, recipient.name(), recipient.keyHash(), message.encode(), outbox));
    }

    @Override
    public long backlog(Recipient<?> recipient) {
        var unused = calls();
        return state.outboxes.backlog(recipient.name(), recipient.keyHash());
    }

    private List<Call> calls() {
        if (calls == null) {
            throw new IllegalStateException(
                    "the command of " + entry + " has ended; use its effects only within its apply");
        }
        return calls;
    }

    void commit() {
        if (calls().isEmpty() || !areActive()) {
            return;
        }
        List<Call> effective = state.normalizing ? normalize(calls()) : calls();
        int[] counters = new int[Kind.COUNTERS];
        long digest = 0;
        synchronized (state) {
            for (Call call : effective) {
                // From version 8 of the data format on, number effects separately. If a new application version adds an
                // event to a command, the IDs of the command's messages then stay the same.
                int position = counters[state.isRecording() ? call.kind.counter : 0]++;
                digest += apply(call, new EffectId(term, entry.index(), position));
            }
        }
        state.digests.add(digest);
        state.changed();
    }

    /**
     * Returns a command's calls to {@code Effects} in a canonical form, so that equivalent sequences of calls become
     * equal. Only the last call for each timer is kept, and a cancellation is kept only if the timer exists. The calls
     * are then sorted. The sort keeps every order that the application can observe: that of events, of messages to one
     * group, and of timers with the same due time.
     */
    private List<Call> normalize(List<Call> all) {
        List<Call> effective = new ArrayList<>(all.size());
        Set<String> timers = new HashSet<>();
        for (int i = all.size() - 1; i >= 0; i--) {
            Call call = all.get(i);
            boolean counts = switch (call.kind) {
                case TIMER -> timers.add(call.name);
                case CANCEL -> timers.add(call.name) && state.timers.get(call.name) != null;
                case EVENT, MESSAGE, RETURN -> true;
            };
            if (counts) {
                effective.add(call);
            }
        }
        Collections.reverse(effective);
        effective.sort(Comparator.<Call>comparingInt(call -> call.kind.code).thenComparing(this::compareInKind));
        return effective;
    }

    private int compareInKind(Call first, Call second) {
        return switch (first.kind) {
            case EVENT -> 0;
            case MESSAGE -> outboxOf(first).compareTo(outboxOf(second));
            case TIMER, RETURN -> Long.compare(first.number, second.number);
            case CANCEL -> first.name.compareTo(second.name);
        };
    }

    private static OutboxQueueId outboxOf(Call call) {
        return Objects.requireNonNull(call.outbox);
    }

    /**
     * Adds the call's event, message or timer to the group's state, or cancels the timer that the call names. Returns a
     * checksum of the call.
     */
    private long apply(Call call, EffectId id) {
        String name = call.kind == Kind.RETURN ? TimerNameCodec.OF_RETURN + id : call.name;
        switch (call.kind) {
            case EVENT, MESSAGE ->
                state.outboxes.add(outboxOf(call), new PendingEffect(id, now().toEpochMilli(), "", call.payload));
            case TIMER, RETURN -> state.timers.put(new PendingEffect(id, call.number, name, call.payload));
            case CANCEL -> state.timers.remove(name);
        }
        return EffectDigestBuffer.of(call.kind.code, id.position(), name, call.number);
    }

    void close() {
        calls = null;
        // Record a checksum even for a command that has no effects. If a changed application later replays this command
        // and does produce effects, the checksums then differ.
        if (areActive()) {
            state.digests.add(0);
        }
    }
}
