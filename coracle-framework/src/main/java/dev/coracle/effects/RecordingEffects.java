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
 * Effects for a unit test without a cluster. Use one for any number of commands. Events and messages pass through their codecs, as they do in a
 * member. Unlike there, the effects of a command that throws are kept.
 *
 * <pre>{@code
 * var effects = new RecordingEffects<Command>(Instant.parse("2030-01-01T00:00:00Z"));
 * accounts.apply(new Hold("ann", 500), effects);
 * effects.advance(Duration.ofMinutes(15), accounts);
 * assertEquals(List.of(new Expired("ann", 500)), effects.events(BOOKINGS));
 * }</pre>
 *
 * @param <C> the commands of the machine
 */
public final class RecordingEffects<C> implements Effects<C> {
    /**
     * A pending timer.
     *
     * @param time when it is due
     * @param command what it applies
     * @param <C> the commands of the machine
     */
    public record Timer<C>(Instant time, C command) {}

    private record Sent(Recipient<?> recipient, Object command) {
        /** A recipient without a key stands for all its shards. */
        boolean isFor(Recipient<?> wanted) {
            return recipient.name().equals(wanted.name())
                    && (wanted.keyHash() < 0 || wanted.keyHash() == recipient.keyHash());
        }
    }

    private final Map<String, List<Object>> events = new HashMap<>();
    private final List<Sent> messages = new ArrayList<>();

    /** In the order of scheduling. */
    private final Map<String, Timer<C>> timers = new LinkedHashMap<>();

    private Instant now;
    private long index = 1;
    private int applicationVersion;

    /** Begins at a time. */
    public RecordingEffects(Instant now) {
        this.now = now;
    }

    /** Sets the {@link EntryInfo#requiredApplicationVersion} of the commands that follow. It is 0 at first. */
    public void requireApplicationVersion(int version) {
        applicationVersion = version;
    }

    /** The events of a topic so far. */
    @SuppressWarnings("unchecked") // The name of a topic stands for its type.
    public <T> List<T> events(Topic<T> topic) {
        return (List<T>) List.copyOf(events.getOrDefault(topic.name(), List.of()));
    }

    /** The messages so far to a group, to all shards of a set, or for one key. */
    @SuppressWarnings("unchecked") // The name of a recipient stands for its type.
    public <T> List<T> messages(Recipient<T> recipient) {
        return (List<T>) messages.stream()
                .filter(sent -> sent.isFor(recipient))
                .map(Sent::command)
                .toList();
    }

    /** The pending timers by their names. */
    public Map<String, Timer<C>> timers() {
        return Collections.unmodifiableMap(new LinkedHashMap<>(timers));
    }

    /** Lets time pass, and applies the commands of the timers that become due, each at its time. */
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
     * Delivers the {@link #messages} that a recipient has now, in order, and forgets them.
     *
     * @param receiver applies one, as in {@code command -> depot.apply(command, depotEffects)}
     * @param sender gets those back that the receiver refuses, and applies the command of its {@code onReturned}
     */
    @SuppressWarnings("unchecked") // The name of a recipient stands for its type.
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
            // A member drops the refusal too, since nobody waits for it.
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

    /** Each call has a greater index, since this class does not see where a command ends. */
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

    /** Counts all recorded {@link #messages}, as if the recipient were away. */
    @Override
    public long backlog(Recipient<?> recipient) {
        return messages(recipient).size();
    }

    private static <T> T copy(T value, Codec<T> codec) {
        return codec.decode(codec.encode(value));
    }
}
