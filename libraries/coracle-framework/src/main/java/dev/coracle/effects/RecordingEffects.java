package dev.coracle.effects;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An implementation of {@link Effects} that records events, timers and messages, for unit tests without a cluster. One
 * instance can be used for any number of commands. Events and messages pass through their codecs, as in production.
 * Unlike in production, the effects of a command that throws are not discarded.
 *
 * <pre>{@code
 * var effects = new RecordingEffects<Command>(Instant.parse("2030-01-01T00:00:00Z"));
 * accounts.apply(new Hold("ann", 500), effects);
 * effects.advance(Duration.ofMinutes(15), accounts);
 * assertEquals(List.of(new Expired("ann", 500)), effects.events(BOOKINGS));
 * }</pre>
 *
 * @param <C> the type of the state machine's commands
 */
public final class RecordingEffects<C> implements Effects<C> {
    /**
     * A recorded timer that has not fired yet.
     *
     * @param time the time at which the timer is due
     * @param command the command that the timer applies
     * @param <C> the type of the state machine's commands
     */
    public record Timer<C>(Instant time, C command) {}

    private record Sent(Recipient<?> recipient, Object command) {
        /**
         * Checks whether this message was sent to the given recipient. If that recipient is a set of shards with no key
         * selected, a message to any of its shards matches.
         */
        boolean isFor(Recipient<?> wanted) {
            return recipient.name().equals(wanted.name())
                    && (wanted.keyHash() < 0 || wanted.keyHash() == recipient.keyHash());
        }
    }

    private final Map<String, List<Object>> events = new HashMap<>();
    private final List<Sent> messages = new ArrayList<>();

    /** The pending timers by name, in the order in which they were scheduled. */
    private final Map<String, Timer<C>> timers = new LinkedHashMap<>();

    private Instant now;
    private long index = 1;
    private int applicationVersion;

    /** Creates an empty recorder whose simulated clock starts at the given time. */
    public RecordingEffects(Instant now) {
        this.now = now;
    }

    /** Sets the {@link EntryInfo#requiredApplicationVersion} that subsequent commands see. The initial value is 0. */
    public void requireApplicationVersion(int version) {
        applicationVersion = version;
    }

    /** Returns all events that have been emitted to the given topic so far. */
    @SuppressWarnings("unchecked") // The cast is safe, because a topic's name determines its event type.
    public <T> List<T> events(Topic<T> topic) {
        return (List<T>) List.copyOf(events.getOrDefault(topic.name(), List.of()));
    }

    /**
     * Returns the recorded, undelivered messages to the given recipient. The recipient may be a single group, a whole
     * set of shards, or the shard for one key.
     */
    @SuppressWarnings("unchecked") // The cast is safe, because a recipient's name determines its command type.
    public <T> List<T> messages(Recipient<T> recipient) {
        return (List<T>) messages.stream()
                .filter(sent -> sent.isFor(recipient))
                .map(Sent::command)
                .toList();
    }

    /** Returns the pending timers, keyed by name. */
    public Map<String, Timer<C>> timers() {
        return Collections.unmodifiableMap(new LinkedHashMap<>(timers));
    }

    /**
     * Advances the simulated clock by the given duration, and applies the command of each timer to the state machine
     * when its due time is reached.
     */
    public void advance(Duration duration, ActiveStateMachine<C, ?> machine) {
        Instant end = now.plus(duration);
        for (String name = firstDue(end); name != null; name = firstDue(end)) {
            Timer<C> timer = Objects.requireNonNull(timers.remove(name));
            now = timer.time.isAfter(now) ? timer.time : now;
            applyOwn(timer.command, machine);
        }
        now = end;
    }

    /**
     * Delivers the currently recorded {@link #messages} for a recipient in order, and removes them from this recorder.
     * If the receiver refuses a message, this method calls the sender's {@code onReturned} and applies the resulting
     * compensating command to the sender.
     *
     * @param receiver applies one message, for example {@code command -> depot.apply(command, depotEffects)}
     * @param sender the state machine that sent the messages
     */
    @SuppressWarnings("unchecked") // The cast is safe, because a recipient's name determines its command type.
    public <T> void deliver(Recipient<T> recipient, Consumer<? super T> receiver, ActiveStateMachine<C, ?> sender) {
        for (Sent sent : messages.stream().filter(each -> each.isFor(recipient)).toList()) {
            messages.remove(sent);
            T command = (T) sent.command;
            try {
                receiver.accept(command);
            } catch (CommandRefusedException refusal) {
                sender.onReturned(Returned.of(recipient, command, refusal.getMessage()))
                        .ifPresent(answer -> applyOwn(answer, sender));
            }
        }
    }

    private void applyOwn(C command, ActiveStateMachine<C, ?> machine) {
        try {
            machine.apply(command, this);
        } catch (CommandRefusedException refusal) {
            // Ignore the refusal, as a real member does, because no caller is waiting for the result.
        }
    }

    private @Nullable String firstDue(Instant end) {
        return timers.entrySet().stream()
                .filter(timer -> !timer.getValue().time.isAfter(end))
                .sorted(Comparator.comparing(timer -> timer.getValue().time))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns a simulated log entry with the current time. Each call returns a greater index, because this recorder
     * cannot tell where one command ends and the next begins.
     */
    @Override
    public EntryInfo entry() {
        return EntryInfo.of(index++, now).withRequiredApplicationVersion(applicationVersion);
    }

    @Override
    public boolean areActive() {
        return true;
    }

    @Override
    public <T> void emit(Topic<T> topic, T event) {
        events.computeIfAbsent(topic.name(), name -> new ArrayList<>()).add(copy(event, topic.codec()));
    }

    @Override
    public void schedule(String name, Instant time, C command) {
        cancel(name);
        timers.put(name, new Timer<>(time, command));
    }

    @Override
    public void cancel(String name) {
        timers.remove(name);
    }

    @Override
    public <T> void send(Recipient<T> recipient, T command) {
        messages.add(new Sent(recipient, copy(command, recipient.commands())));
    }

    /**
     * Returns the number of recorded {@link #messages} to the recipient, as if the recipient had acknowledged none of
     * them.
     */
    @Override
    public long backlog(Recipient<?> recipient) {
        return messages(recipient).size();
    }

    private static <T> T copy(T value, Codec<T> codec) {
        return codec.decode(codec.encode(value));
    }
}
