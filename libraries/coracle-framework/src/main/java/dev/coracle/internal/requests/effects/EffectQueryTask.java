package dev.coracle.internal.requests.effects;

import static dev.coracle.internal.foundation.bytes.WireFormat.REST;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.PendingTimer;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.MessageDeliveryPositions;
import dev.coracle.internal.state.effects.OutboxQueueId;
import dev.coracle.internal.state.effects.PendingEffect;
import dev.coracle.internal.state.effects.TimerNameCodec;
import dev.coracle.node.Reply;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A linearizable query about a group's effects.
 *
 * @param name the name of the group or topic that the query is about
 * @param id the query's argument. Depending on the kind of query, it is an event ID, or its index and term fields just
 *     carry two numbers
 * @param state the leader's state of the effects, from which the query is answered; null in a client
 */
public record EffectQueryTask<T>(
        Question<T> question,
        String name,
        EffectId id,
        @Nullable EffectState state) implements LeaderTask<T> {
    /** The format of the response depends on the question. */
    public static final Rpc<EffectQueryTask<?>, byte[]> RPC = Rpc.of(
                    110,
                    Role.ADMINISTRATOR,
                    Purpose.OPERATION,
                    new WireFormat<EffectQueryTask<?>>(EffectQueryTask::write, EffectQueryTask::read),
                    REST)
            .retried(Rpc.Retry.ON_TIMEOUT);

    static final int MAX_TIMERS = 1000;

    private static final WireFormat<PendingTimer> TIMER = new WireFormat<>(
            (timer, out) -> PendingEffect.writeId(
                    timer.id(), out.text(timer.name()).int64(timer.time().toEpochMilli())),
            in -> new PendingTimer(in.text("name"), Instant.ofEpochMilli(in.int64("time")), PendingEffect.readId(in)));

    /**
     * A kind of query, with its handler and the encoding of its result.
     *
     * @param number identifies the kind on the wire
     */
    record Question<T>(int number, BiFunction<EffectState, EffectQueryTask<T>, T> answer, WireFormat<T> format) {}

    // A group that was restored under a new name initially has the original group's records of sent and received
    // messages. While the state still has the original name, report that no messages were sent or received.
    private static final Question<MessageDeliveryPositions> POSITIONS = new Question<>(
            1,
            (state, task) -> state.origin().hasBegunAs(task.name)
                    ? state.positions()
                    : new MessageDeliveryPositions(0, Map.of(), Map.of()),
            fieldsOf(MessageDeliveryPositions.class));
    private static final Question<DeliveryReceipt> RECEIPT = new Question<>(
            2,
            (state, task) ->
                    state.origin().hasBegunAs(task.name) ? state.receiptFor(task.id.index()) : DeliveryReceipt.NONE,
            DeliverMessagesTask.RPC.response());

    static final Question<Long> EVENT_COUNT = new Question<>(
            3, (state, task) -> state.countUpTo(OutboxQueueId.ofTopic(task.name), task.id), WireFormat.int64("count"));
    static final Question<List<PendingTimer>> TIMERS =
            new Question<>(4, EffectQueryTask::listTimers, WireFormat.listOf("timers", TIMER));

    private static final Question<Long> RETURN_COUNT =
            new Question<>(5, (state, task) -> state.countReturns(task.name), EVENT_COUNT.format);

    private static final Question<List<String>> PEERS =
            new Question<>(6, (state, task) -> state.recipients(), WireFormat.listOf("names", WireFormat.text("name")));

    /** Creates a query for the names of the groups and shard sets with which a group exchanges messages. */
    public static EffectQueryTask<List<String>> peers() {
        return new EffectQueryTask<>(PEERS, "", EffectId.NONE, null);
    }

    public static EffectQueryTask<Long> returnsTo(String sender) {
        return new EffectQueryTask<>(RETURN_COUNT, sender, EffectId.NONE, null);
    }

    public static EffectQueryTask<MessageDeliveryPositions> positionsOf(String group) {
        return new EffectQueryTask<>(POSITIONS, group, EffectId.NONE, null);
    }

    static EffectQueryTask<DeliveryReceipt> receiptFor(String group, long sender) {
        return receiptFor(group, sender, 0);
    }

    /**
     * Creates a query for the last message that a group has received from a sender.
     *
     * @param index the log index that must be applied before the query runs, or 0 for a linearizable read. Passing an
     *     index avoids waiting for a slow state machine to apply later entries
     */
    static EffectQueryTask<DeliveryReceipt> receiptFor(String group, long sender, long index) {
        return new EffectQueryTask<>(RECEIPT, group, new EffectId(index, sender, 0), null);
    }

    public EffectQueryTask<T> answeredFrom(EffectState effects) {
        return new EffectQueryTask<>(question, name, id, effects);
    }

    private static EffectQueryTask<?> read(ByteReader in) throws MalformedException {
        int number = in.int8("question");
        for (Question<?> known : List.of(POSITIONS, RECEIPT, EVENT_COUNT, TIMERS, RETURN_COUNT, PEERS)) {
            if (known.number == number) {
                return new EffectQueryTask<>(known, in.text("name"), PendingEffect.readId(in), null);
            }
        }
        throw new MalformedException("question", number + " is not known here, update this node");
    }

    @Override
    public Rpc<?, ?> rpc() {
        return RPC;
    }

    @Override
    public void write(ByteWriter out) {
        PendingEffect.writeId(id, out.int8(question.number).text(name));
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<T> reply) {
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
        question.format.write(result, out);
    }

    @Override
    public T readResult(ByteReader in, @Nullable CodecSchema written) throws MalformedException {
        return question.format.read(in);
    }

    private static List<PendingTimer> listTimers(EffectState state, EffectQueryTask<?> task) {
        return state.firstTimers((int) Math.max(1, Math.min(task.id.index(), MAX_TIMERS))).stream()
                .map(timer -> new PendingTimer(
                        TimerNameCodec.shown(timer.name()), Instant.ofEpochMilli(timer.timeMillis()), timer.id()))
                .toList();
    }
}
