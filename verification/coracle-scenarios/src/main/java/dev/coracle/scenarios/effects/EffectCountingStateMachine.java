package dev.coracle.scenarios.effects;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import dev.coracle.raft.Check;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.ViolationSink;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that counts the effects that it produces, and checks each timer, message and idempotency key against
 * those counts. The counts are part of the replicated state, so the checks also work after a snapshot or restore. Each
 * command returns the number of commands applied so far.
 */
public class EffectCountingStateMachine implements StateMachine<EffectCommand, Long> {
    public static final Topic<Emitted> TOPIC = Topic.of("counts", Emitted.CODEC);

    /** The number of distinct timer names. It is small so that timers are often replaced and canceled. */
    private static final int TIMER_NAMES = 6;

    private static final int MAX_DELAY_MILLIS = 1_500;

    /**
     * An event that this state machine emits.
     *
     * @param sequence the event's number within its group, starting at 1; 0 if a refused command emitted the event
     * @param index the log index of the command that emitted the event
     */
    public record Emitted(long sequence, long index) {
        static final Codec<Emitted> CODEC = Codec.of(
                event -> ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(event.sequence)
                        .putLong(event.index)
                        .array(),
                bytes -> new Emitted(
                        ByteBuffer.wrap(bytes).getLong(), ByteBuffer.wrap(bytes).getLong(Long.BYTES)));
    }

    /**
     * The settings that all state machines of a simulation run share.
     *
     * @param keepsKeys true if idempotency keys are kept for the whole run, so that none expires
     */
    public record Rules(RaftGroupLayout layout, boolean keepsKeys, ViolationSink violations) {}

    private final Rules rules;
    private final int group;

    /**
     * The state machine's entire state, as named numbers. Most are counters. For example, "sent 2" counts the messages
     * sent to group 2. The map also holds the due time and sequence number of each pending timer. Counters that are 0
     * are left out.
     */
    private final NavigableMap<String, Long> counts = new TreeMap<>();

    EffectCountingStateMachine(Rules rules, int group) {
        this.rules = rules;
        this.group = group;
    }

    /**
     * Creates the state machine for a group.
     *
     * @param marksDisk whether the state machine should implement {@code DiskStateMachine}, which makes the host treat
     *     its state as stored on disk. Ignored for groups that produce no effects
     */
    public static EffectCountingStateMachine of(Rules rules, int group, boolean marksDisk) {
        return group >= rules.layout.active()
                ? new EffectCountingStateMachine(rules, group)
                : marksDisk ? new OnDisk(rules, group) : new Active(rules, group);
    }

    private long count(String name) {
        return counts.getOrDefault(name, 0L);
    }

    private int next(String name) {
        return Math.toIntExact(counts.merge(name, 1L, Long::sum));
    }

    /** Returns the last event that this state machine emitted. */
    public Emitted lastEvent() {
        return new Emitted(count("events"), count("last event"));
    }

    /**
     * Describes the effects of this group that are still pending, such as timers and undelivered messages. {@code all}
     * holds the state machines of all groups.
     */
    public List<String> pending(List<EffectCountingStateMachine> all) {
        List<String> pending = new ArrayList<>(counts.subMap("due ", "due!").keySet());
        for (int other = 0; other < all.size(); other++) {
            long unreceived = count("sent " + other) - all.get(other).count("received " + group);
            long unreturned = count("unwanted " + other) - count("refunded " + other);
            if (unreceived != 0 || unreturned != 0) {
                pending.add(unreceived + " messages and " + unreturned + " returns between " + group + " and " + other);
            }
        }
        return pending;
    }

    @Override
    public Long apply(EffectCommand order) {
        return count(order, null);
    }

    final Long count(EffectCommand order, @Nullable Effects<EffectCommand> effects) {
        switch (order.kind()) {
            case DOOMED, UNWANTED -> {
                if (effects != null) {
                    effects.emit(TOPIC, new Emitted(0, 0));
                    effects.schedule("doomed", effects.now(), new EffectCommand(EffectCommand.Kind.TIMER, -1, 0, 0, 0));
                }
                throw new CommandRefusedException("refused after " + count("commands") + " commands");
            }
            case WORK -> {
                if (order.subject() != 0 && rules.keepsKeys && next("key " + order.subject()) > 1) {
                    violated(Invariant.KEYS_APPLY_ONCE, order + " is applied again");
                }
            }
            case TIMER ->
                checkTimer(order, Objects.requireNonNull(effects).now().toEpochMilli());
            case MESSAGE, RELAY -> checkSequence(order, "received ");
            case REFUND -> checkSequence(order, "refunded ");
            case FLOOD, EVENT -> {}
        }
        if (effects != null && effects.areActive()) {
            cause(order, effects);
        }
        return (long) next("commands");
    }

    private void checkSequence(EffectCommand order, String counter) {
        int expected = next(counter + order.subject());
        if (order.sequence() != expected) {
            violated(Invariant.MESSAGES_APPLY_ONCE, order + " is applied, and number " + expected + " is next");
        }
    }

    private void checkTimer(EffectCommand order, long nowMillis) {
        long due = count("due " + order.subject());
        if (due == 0 || count("timer " + order.subject()) != order.sequence()) {
            violated(Invariant.TIMERS_FIRE_ONCE, order + " was cancelled or replaced, or has fired before");
        } else if (nowMillis < due) {
            violated(Invariant.TIMERS_FIRE_ONCE, order + " fires " + (due - nowMillis) + " ms early");
        }
        forgetTimer(order.subject());
        for (int name = 0; name < TIMER_NAMES; name++) {
            long other = count("due " + name);
            if (other != 0 && (other < due || (other == due && count("timer " + name) < order.sequence()))) {
                violated(Invariant.TIMERS_FIRE_ONCE, order + " fires before timer " + name);
            }
        }
    }

    private void forgetTimer(int name) {
        counts.remove("due " + name);
        counts.remove("timer " + name);
    }

    private void cause(EffectCommand order, Effects<EffectCommand> effects) {
        SplittableRandom random = new SplittableRandom(order.seed());
        int hops = order.hops() - 1;
        int following = (group + 1) % rules.layout.active();
        if (order.kind() == EffectCommand.Kind.EVENT) {
            emit(effects);
        } else if (order.kind() == EffectCommand.Kind.FLOOD || order.kind() == EffectCommand.Kind.RELAY) {
            for (int left = hops < 0 ? 0 : order.kind() == EffectCommand.Kind.FLOOD ? order.sequence() : 1;
                    left > 0;
                    left--) {
                effects.send(
                        rules.layout.recipient(following),
                        new EffectCommand(EffectCommand.Kind.RELAY, group, next("sent " + following), hops, 0));
            }
        } else {
            for (int left = hops < 0 ? 0 : random.nextInt(4); left > 0; left--) {
                causeAny(effects, hops, random);
            }
        }
    }

    private void causeAny(Effects<EffectCommand> effects, int hops, SplittableRandom random) {
        int name = random.nextInt(TIMER_NAMES);
        int other = random.nextInt(rules.layout.groups());
        switch (random.nextInt(rules.layout.shards() == 0 ? 5 : 9)) {
            case 0, 1 -> emit(effects);
            case 2, 3 -> {
                Instant time =
                        effects.now().plusMillis(random.nextInt(4) == 0 ? 0 : random.nextInt(-50, MAX_DELAY_MILLIS));
                int sequence = next("timers");
                counts.put("due " + name, time.toEpochMilli());
                counts.put("timer " + name, (long) sequence);
                effects.schedule(
                        "t" + name,
                        time,
                        new EffectCommand(EffectCommand.Kind.TIMER, name, sequence, hops, random.nextInt()));
            }
            case 4 -> {
                forgetTimer(name);
                effects.cancel("t" + name);
            }
            case 5 ->
                effects.send(
                        rules.layout.recipient(other),
                        new EffectCommand(
                                EffectCommand.Kind.UNWANTED, other, next("unwanted " + other), 0, random.nextInt()));
            default -> {
                // Add the result of backlog() to the replicated state. If members get different results, their states
                // then differ, and the state machine checker reports that.
                counts.merge("backlogs", effects.backlog(rules.layout.recipient(other)), Long::sum);
                effects.send(
                        rules.layout.recipient(other),
                        new EffectCommand(
                                EffectCommand.Kind.MESSAGE, group, next("sent " + other), hops, random.nextInt()));
            }
        }
    }

    private void emit(Effects<EffectCommand> effects) {
        counts.put("last event", effects.entry().index());
        var unused = next("events");
        effects.emit(TOPIC, lastEvent());
    }

    private void violated(Invariant invariant, String text) {
        rules.violations.report(invariant, "group " + group + ": " + text);
    }

    @Override
    public PinnedState snapshot() {
        Map<String, Long> pinned = new TreeMap<>(counts);
        return target -> {
            DataOutputStream out = new DataOutputStream(target);
            out.writeInt(pinned.size());
            for (Map.Entry<String, Long> count : pinned.entrySet()) {
                out.writeUTF(count.getKey());
                out.writeLong(count.getValue());
            }
        };
    }

    @Override
    public void restore(InputStream source) throws IOException {
        DataInputStream in = new DataInputStream(source);
        counts.clear();
        for (int left = in.readInt(); left > 0; left--) {
            counts.put(in.readUTF(), in.readLong());
        }
    }

    private static class Active extends EffectCountingStateMachine implements ActiveStateMachine<EffectCommand, Long> {
        private final RaftGroupLayout layout;

        Active(Rules rules, int group) {
            super(rules, group);
            layout = rules.layout;
        }

        @Override
        public Long apply(EffectCommand order, Effects<EffectCommand> effects) {
            return count(order, effects);
        }

        @Override
        public Optional<EffectCommand> onReturned(Returned message) {
            return layout.commandOf(message)
                    .map(order -> new EffectCommand(
                            EffectCommand.Kind.REFUND, order.subject(), order.sequence(), 1, order.seed()));
        }
    }

    /**
     * An {@code EffectCountingStateMachine} that implements {@code DiskStateMachine} only so that the host treats
     * its group as an on-disk one. The disk methods are never called, because the simulation wraps this state machine
     * in another one that manages the files.
     */
    private static final class OnDisk extends Active implements DiskStateMachine<EffectCommand, Long> {
        OnDisk(Rules rules, int group) {
            super(rules, group);
        }

        @Override
        public void open(Path directory) {
            throw Check.unreachable("the machine around this one is opened");
        }

        @Override
        public void checkpoint(Path target) {
            throw Check.unreachable("the machine around this one takes checkpoints");
        }

        @Override
        public void close() {
            throw Check.unreachable("the machine around this one is closed");
        }
    }
}
