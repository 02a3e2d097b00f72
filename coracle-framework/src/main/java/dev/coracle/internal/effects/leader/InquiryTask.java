package dev.coracle.internal.effects.leader;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.PendingTimer;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.Address;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.Item;
import dev.coracle.internal.effects.state.Positions;
import dev.coracle.internal.effects.state.Receipt;
import dev.coracle.internal.effects.state.TimerNames;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A linearizable query about a group's effects.
 *
 * @param name the group that is queried, or a topic
 * @param id an event ID, or two numeric arguments in its index and term fields
 * @param state the leader's state; null in a client
 */
public record InquiryTask<T>(
        Question<T> question,
        String name,
        EffectId id,
        @Nullable EffectState state) implements LeaderTask<T> {
    static final int MAX_TIMERS = 1000;

    interface Reader<T> {
        T read(ByteReader in) throws MalformedException;
    }

    /**
     * A kind of query, with its handler and the encoding of its result.
     *
     * @param number identifies the kind on the wire
     */
    record Question<T>(
            int number,
            BiFunction<EffectState, InquiryTask<T>, T> answer,
            BiConsumer<T, ByteWriter> writer,
            Reader<T> reader) {}

    // A restored copy has no message history, even before it has its own identity.
    private static final Question<Positions> POSITIONS = new Question<>(
            1,
            (state, task) ->
                    state.origin().hasBegunAs(task.name) ? state.positions() : new Positions(0, Map.of(), Map.of()),
            Positions::write,
            Positions::read);
    private static final Question<Receipt> RECEIPT = new Question<>(
            2,
            (state, task) -> state.origin().hasBegunAs(task.name) ? state.receiptFor(task.id.index()) : Receipt.NONE,
            Receipt::write,
            Receipt::read);

    static final Question<Long> EVENT_COUNT = new Question<>(
            3,
            (state, task) -> state.countUpTo(Address.ofTopic(task.name), task.id),
            (count, out) -> out.int64(count),
            in -> in.int64("count"));
    static final Question<List<PendingTimer>> TIMERS =
            new Question<>(4, InquiryTask::listTimers, InquiryTask::writeTimers, InquiryTask::readTimers);

    private static final Question<Long> RETURN_COUNT =
            new Question<>(5, (state, task) -> state.countReturns(task.name), EVENT_COUNT.writer, EVENT_COUNT.reader);

    public static InquiryTask<Long> returnsTo(String sender) {
        return new InquiryTask<>(RETURN_COUNT, sender, EffectId.NONE, null);
    }

    public static InquiryTask<Positions> positionsOf(String group) {
        return new InquiryTask<>(POSITIONS, group, EffectId.NONE, null);
    }

    static InquiryTask<Receipt> receiptFor(String group, long sender) {
        return receiptFor(group, sender, 0);
    }

    /**
     * Creates a query for the last message that a group has received from a sender.
     *
     * @param index if not 0, any state from this log index on may be read, so that the query does not wait for a slow
     *     state machine
     */
    static InquiryTask<Receipt> receiptFor(String group, long sender, long index) {
        return new InquiryTask<>(RECEIPT, group, new EffectId(index, sender, 0), null);
    }

    public static InquiryTask<?> read(ByteReader in, EffectState state) throws MalformedException {
        int number = in.int8("question");
        for (Question<?> known : List.of(POSITIONS, RECEIPT, EVENT_COUNT, TIMERS, RETURN_COUNT)) {
            if (known.number == number) {
                return new InquiryTask<>(known, in.text("name"), Item.readId(in), state);
            }
        }
        throw new MalformedException("question", number + " is not known here, update this node");
    }

    @Override
    public CallKind kind() {
        return CallKind.INQUIRE_EFFECTS;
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
        Item.writeId(id, out.int8(question.number).text(name));
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<T> reply) {
        EffectState effects = Objects.requireNonNull(state);
        T known = question.number == RECEIPT.number && id.term() > 0
                ? effects.ifApplied(id.term(), () -> question.answer.apply(effects, this))
                : null;
        if (known != null) {
            reply.done(known);
        } else {
            local.withMembership(deadlineNanos, reply, membership -> reply.done(question.answer.apply(effects, this)));
        }
    }

    @Override
    public void writeResult(T result, ByteWriter out) {
        question.writer.accept(result, out);
    }

    @Override
    public T readResult(ByteReader in) throws MalformedException {
        return question.reader.read(in);
    }

    private static List<PendingTimer> listTimers(EffectState state, InquiryTask<?> task) {
        return state.firstTimers((int) Math.max(1, Math.min(task.id.index(), MAX_TIMERS))).stream()
                .map(timer -> new PendingTimer(
                        TimerNames.shown(timer.name()), Instant.ofEpochMilli(timer.timeMillis()), timer.id()))
                .toList();
    }

    private static void writeTimers(List<PendingTimer> timers, ByteWriter out) {
        out.int32(timers.size());
        timers.forEach(timer -> Item.writeId(
                timer.id(), out.text(timer.name()).int64(timer.time().toEpochMilli())));
    }

    private static List<PendingTimer> readTimers(ByteReader in) throws MalformedException {
        List<PendingTimer> timers = new ArrayList<>();
        for (int left = in.count("timers", 1); left > 0; left--) {
            timers.add(new PendingTimer(in.text("name"), Instant.ofEpochMilli(in.int64("time")), Item.readId(in)));
        }
        return timers;
    }
}
