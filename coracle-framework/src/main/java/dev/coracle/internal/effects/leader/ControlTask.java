package dev.coracle.internal.effects.leader;

import dev.coracle.Usage;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.Item;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An operator's request about a group's effects. Each gives the status afterwards.
 *
 * @param name the topic or the group that it concerns; otherwise empty
 * @param id the last event to drop; for a mark, its number is the index
 * @param control does the work on the leader; null in a client
 */
public record ControlTask(
        Action action, String name, EffectId id, @Nullable Control control) implements LeaderTask<EffectsStatus> {
    /** Their names travel. */
    public enum Action {
        STATUS,
        RELEASE,
        DROP,
        ACCEPT_GAP,
        MARK
    }

    @Override
    public CallKind kind() {
        return CallKind.EFFECTS;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        Item.writeId(id, out.text(action.name()).text(name));
    }

    public static ControlTask read(ByteReader in, Control control) throws MalformedException {
        String text = in.text("action");
        Action action = Stream.of(Action.values())
                .filter(known -> known.name().equals(text))
                .findFirst()
                .orElseThrow(() -> new MalformedException("action", "it is not known here, update this node"));
        return new ControlTask(action, in.text("name"), Item.readId(in), control);
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<EffectsStatus> reply) {
        local.withMembership(
                deadlineNanos,
                reply,
                membership -> Objects.requireNonNull(control).perform(this, deadlineNanos, reply));
    }

    @Override
    public void writeResult(EffectsStatus status, ByteWriter out) {
        out.bool(status.active())
                .bool(status.publishersHeld())
                .int32(status.backlogs().size());
        for (EffectsStatus.Backlog backlog : status.backlogs()) {
            out.bool(backlog.kind() == EffectsStatus.Kind.EVENTS)
                    .text(backlog.name())
                    .int64(backlog.count())
                    .int64(backlog.age().toMillis());
            Item.writeId(backlog.newest(), Item.writeId(backlog.oldest(), out)).text(backlog.problem());
        }
        out.int64(status.timers())
                .int64(status.overdue().toMillis())
                .int64(status.keys())
                .int64(status.returned())
                .int32(status.usage().size());
        status.usage()
                .forEach(each -> out.text(each.name()).int64(each.usedBytes()).int64(each.limitBytes()));
    }

    /** Ignores trailing bytes, which later versions may add. */
    @Override
    public EffectsStatus readResult(ByteReader in) throws MalformedException {
        boolean active = in.bool("active");
        boolean held = in.bool("held");
        List<EffectsStatus.Backlog> backlogs = new ArrayList<>();
        for (int left = in.count("backlogs", 1); left > 0; left--) {
            backlogs.add(new EffectsStatus.Backlog(
                    in.bool("events") ? EffectsStatus.Kind.EVENTS : EffectsStatus.Kind.MESSAGES,
                    in.text("name"),
                    in.int64("count"),
                    Duration.ofMillis(in.int64("age")),
                    Item.readId(in),
                    Item.readId(in),
                    in.text("problem")));
        }
        long timers = in.int64("timers");
        Duration overdue = Duration.ofMillis(in.int64("overdue"));
        long keys = in.int64("keys");
        long returned = in.int64("returned");
        List<Usage> usage = new ArrayList<>();
        for (int left = in.count("usage", 1); left > 0; left--) {
            usage.add(new Usage(in.text("name"), in.int64("usedBytes"), in.int64("limitBytes")));
        }
        return new EffectsStatus(active, held, backlogs, timers, overdue, keys, returned, usage);
    }
}
