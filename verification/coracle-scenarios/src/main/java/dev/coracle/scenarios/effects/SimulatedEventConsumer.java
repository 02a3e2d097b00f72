package dev.coracle.scenarios.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulatedBugError;
import dev.coracle.testkit.internal.base.SimulatedBugException;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Simulates the external system that receives the events of all groups. While faults are active, its publishers
 * randomly throw, fail or respond late.
 */
public final class SimulatedEventConsumer {
    /** The events received from one group. */
    private static final class Stream {
        final NavigableMap<EffectId, EffectCountingStateMachine.Emitted> events = new TreeMap<>();

        /**
         * Whether the next event may repeat a sequence number that was already received. That is allowed after the
         * group was restored to an older state.
         */
        boolean mayFallBack;
    }

    private final SimulationEnvironment processes;
    private final SplittableRandom random;
    private final Map<String, Stream> bySource = new HashMap<>();
    private final Map<String, Stream> byGroup = new HashMap<>();
    private boolean faulty;
    private boolean down;
    private boolean held;
    private Predicate<Instant> isRightTime = time -> true;

    public SimulatedEventConsumer(SimulationEnvironment processes, SplittableRandom random) {
        this.processes = processes;
        this.random = random;
    }

    public void setFaulty(boolean value) {
        faulty = value;
    }

    /** Simulates an outage of the receiver, during which every batch of events fails. */
    public void setDown(boolean value) {
        down = value;
    }

    /**
     * Sets whether the groups are expected to hold back their events, as they must after a restore. Pass true before a
     * restored cluster starts, and false before the operator lets it resume publishing.
     */
    public void setHeld(boolean value) {
        held = value;
    }

    /** Sets the predicate that the timestamp of each event's log entry must satisfy. */
    public void expectTimes(Predicate<Instant> value) {
        isRightTime = value;
    }

    /** Records that the groups were restored to an older state, so their events may reuse sequence numbers. */
    public void onRestore() {
        bySource.values().forEach(stream -> stream.mayFallBack = true);
    }

    public boolean hasGot(String group, EffectCountingStateMachine.Emitted event) {
        Stream stream = byGroup.get(group);
        return event.sequence() == 0 || (stream != null && stream.events.containsValue(event));
    }

    /** Returns the event publisher for a host's current process. */
    public Publisher<EffectCountingStateMachine.Emitted> publisherOf(SimulatedMachine host) {
        SimProcess process = Objects.requireNonNull(host.process());
        return events -> {
            if (held) {
                processes.violated(Invariant.RESTORED_EVENTS_WAIT, host.address() + " publishes " + events.get(0));
            }
            int fate = down ? 0 : faulty ? random.nextInt(12) : -1;
            if (fate == 0) {
                throw new SimulatedBugError();
            }
            CompletableFuture<Boolean> stored = new CompletableFuture<>();
            long delayNanos = random.nextLong(
                    fate == 1 ? 8 * SimulationTimeouts.ELECTION_NANOS : SimulationTimeouts.ELECTION_NANOS / 20);
            // Schedule the delivery independently of the sending process, so that the events arrive even if that
            // process crashes first.
            processes.after(Duration.ofNanos(delayNanos), () -> {
                events.subList(0, fate == 2 ? random.nextInt(events.size() + 1) : events.size())
                        .forEach(this::take);
                process.after(0, () -> {
                    if (fate == 2) {
                        stored.completeExceptionally(new SimulatedBugException());
                    } else {
                        stored.complete(true);
                    }
                });
            });
            return stored;
        };
    }

    private void take(Event<EffectCountingStateMachine.Emitted> event) {
        if (!isRightTime.test(event.time())) {
            processes.violated(Invariant.MAJORITY_TIME, event + " has the time of a wrong clock");
        }
        Stream stream = bySource.computeIfAbsent(event.source(), source -> new Stream());
        byGroup.put(event.group(), stream);
        Map.Entry<EffectId, EffectCountingStateMachine.Emitted> last = stream.events.lastEntry();
        long expected = last == null ? 1 : last.getValue().sequence() + 1;
        long sequence = event.value().sequence();
        if (last != null && !event.id().isAfter(last.getKey())) {
            if (!event.value().equals(stream.events.get(event.id()))) {
                processes.violated(
                        Invariant.EVENTS_ARRIVE_IN_ORDER, event + " is no repetition, and comes after " + last);
            }
        } else if (sequence == expected || (stream.mayFallBack && sequence > 0 && sequence < expected)) {
            stream.mayFallBack &= sequence == expected;
            stream.events.put(event.id(), event.value());
        } else {
            processes.violated(
                    Invariant.EVENTS_ARRIVE_IN_ORDER, event + " arrives, and number " + expected + " is next");
        }
    }
}
