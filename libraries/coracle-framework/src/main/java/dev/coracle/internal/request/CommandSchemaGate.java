package dev.coracle.internal.request;

import dev.coracle.Codec;
import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.EffectLogEntry;
import dev.coracle.internal.local.DeferredRaftNodeReference;
import dev.coracle.internal.local.GroupAddressBook;
import dev.coracle.internal.records.CodecSchema;
import dev.coracle.internal.records.ForeignDecoder;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.ReceiverIdCheck;
import dev.coracle.internal.rpc.RpcClientUtils;
import dev.coracle.internal.settings.MemberTiming;
import dev.coracle.internal.state.EntryEnvelope;
import dev.coracle.internal.state.Membership;
import dev.coracle.internal.world.Caller;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.internal.spi.CallHandler.Responder;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a command out of the log while some member is known to lack one of its subtypes, constants or fields, because
 * that member would stop. Thread-safe.
 *
 * <p>A member exchanges the schema of its commands with all others when it starts, and with each new leader. A schema
 * changes only at a restart, so nothing is polled. Commands are inspected only while some member's schema differs.
 */
public final class CommandSchemaGate {
    /** The number of attempts to reach a member other than the leader. The first may use a dead connection. */
    private static final int ATTEMPTS = 3;

    private static final int MAX_MEMBERS = 1024;

    private record Obstacle(long member, String problem) {}

    private final Codec<?> commands;
    private final CodecSchema schema;
    private final byte[] encoded;
    private final DeferredRaftNodeReference node;
    private final Supplier<Membership> membership;
    private final GroupAddressBook contacts;
    private final Caller caller;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    /** The decoders of the members whose last reported schema differs from this member's. */
    private final Map<Long, ForeignDecoder> differing = new ConcurrentSkipListMap<>();

    /** The exchanges that refusals are waiting for, by member. */
    private final Map<Long, CompletableFuture<Boolean>> confirming = new ConcurrentHashMap<>();

    /**
     * Creates a member's gate.
     *
     * @param declared the member's schema. The gate does nothing unless it describes the commands
     */
    public CommandSchemaGate(
            Codec<?> commands,
            CodecSchema declared,
            DeferredRaftNodeReference node,
            Supplier<Membership> membership,
            GroupAddressBook contacts,
            Caller caller,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.commands = commands;
        this.schema =
                declared.has(CodecSchema.COMMANDS) ? CodecSchema.of(CodecSchema.COMMANDS, commands) : CodecSchema.EMPTY;
        this.encoded = schema.encode();
        this.node = node;
        this.membership = membership;
        this.contacts = contacts;
        this.caller = caller;
        this.timer = timer;
        this.timing = timing;
    }

    /** Exchanges schemas with all members. Called once the node is running. */
    public void start() {
        contacts.recorded().keySet().forEach(this::introduceTo);
    }

    /** Exchanges schemas with a member. A failed exchange is repeated for as long as that member leads. */
    public void introduceTo(long member) {
        if (!schema.codecs().isEmpty() && member != RawNode.NONE && member != node.id()) {
            timer.schedule(() -> introduceTo(member, 1), 0);
        }
    }

    private void introduceTo(long member, int attempt) {
        if (!node.hasStopped()) {
            var unused = exchange(member).thenAccept(responded -> {
                if (!responded && (attempt < ATTEMPTS || node.leader() == member)) {
                    long delayNanos = attempt < ATTEMPTS ? timing.tickNanos() : timing.electionNanos();
                    timer.schedule(() -> introduceTo(member, attempt + 1), delayNanos);
                }
            });
        }
    }

    /** Returns a future that completes with whether the member has responded. */
    private CompletableFuture<Boolean> exchange(long member) {
        String address = contacts.addressOf(member);
        if (address == null) {
            return CompletableFuture.completedFuture(false);
        }
        byte[] request =
                ReceiverIdCheck.append(new ByteWriter().int64(node.id()).bytes(encoded), member);
        return RpcClientUtils.send(caller, 0, address, CallKind.EXCHANGE_SCHEMA, request, GroupAddressBook.TIMEOUT)
                .handle((reply, error) -> {
                    boolean isOlder = error != null
                            && RpcClientUtils.isUnknownKind(CallKind.EXCHANGE_SCHEMA, RpcClientUtils.text(error));
                    if (error == null || isOlder) {
                        record(member, isOlder ? encoded : reply);
                    }
                    return error == null || isOlder;
                });
    }

    /** Handles another member's {@link CallKind#EXCHANGE_SCHEMA}. */
    public void handle(ByteReader in, Responder responder) throws MalformedException {
        long sender = in.int64("sender");
        byte[] theirs = in.bytes("schema");
        if (ReceiverIdCheck.accepts(in, node.id(), responder)) {
            record(sender, theirs);
            responder.answer(encoded);
        }
    }

    private void record(long member, byte[] theirs) {
        try {
            CodecSchema other = Arrays.equals(theirs, encoded) ? CodecSchema.EMPTY : CodecSchema.decode(theirs);
            if (!other.codecs().isEmpty() && !schema.codecs().isEmpty() && differing.size() < MAX_MEMBERS) {
                differing.put(member, new ForeignDecoder(other));
                return;
            }
        } catch (IllegalArgumentException unreadable) {
            // The schema counts as unknown.
        }
        differing.remove(member);
    }

    /** Returns whether all commands pass, so that the caller need not present them. */
    public boolean isOpen() {
        return differing.isEmpty();
    }

    /** Returns whether some member is known not to decode a command that this member decodes. */
    public boolean blocks(byte[] command) {
        return obstacleTo(command) != null;
    }

    /** Works like {@link #pass} for the data of a log entry, which has a command in its envelope. */
    void passEntry(byte[] data, long deadlineNanos, Reply<?> reply, Runnable propose) {
        byte[] command;
        try {
            EntryEnvelope envelope = EntryEnvelope.decode(data);
            command = envelope instanceof EntryEnvelope.Command plain
                    ? plain.payload()
                    : envelope instanceof EntryEnvelope.InSession inSession
                            ? inSession.payload()
                            : ((EffectLogEntry.Keyed) EffectLogEntry.decode(data)).command();
        } catch (MalformedException e) {
            throw new IllegalStateException("a checked command has no envelope", e);
        }
        pass(command, deadlineNanos, reply, propose);
    }

    /**
     * Runs {@code propose}, or fails {@code reply} retryably. Before a refusal, the member in question is asked again,
     * in case it has just been upgraded.
     */
    public void pass(byte[] command, long deadlineNanos, Reply<?> reply, Runnable propose) {
        Obstacle suspected = obstacleTo(command);
        if (suspected == null) {
            propose.run();
            return;
        }
        CompletableFuture<Boolean> waited = confirm(suspected.member).copy();
        long leftNanos = Math.max(0, deadlineNanos - timing.nanoTime());
        timer.schedule(() -> waited.complete(false), Math.min(timing.electionNanos(), leftNanos) / 2);
        var unused = waited.thenRun(() -> {
            Obstacle obstacle = obstacleTo(command);
            if (obstacle == null) {
                propose.run();
            } else {
                reply.failed(refusal(
                        MemberIds.nameOf(obstacle.member) + contacts.silence(obstacle.member), obstacle.problem));
            }
        });
    }

    /** Returns the failure for a command that a member cannot decode yet. */
    public static Failure refusal(String member, @Nullable String problem) {
        // Callers of all releases report this kind immediately as a retryable refusal.
        return ReplyCallbackFactory.failure(
                Failure.Kind.REFUSED_TRANSFER,
                member + " cannot decode the command: " + problem
                        + ". Try again when every member runs a version that can");
    }

    private CompletableFuture<Boolean> confirm(long member) {
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        CompletableFuture<Boolean> running = confirming.putIfAbsent(member, own);
        if (running != null) {
            return running;
        }
        var unused = exchange(member).thenAccept(responded -> {
            confirming.remove(member);
            own.complete(responded);
        });
        return own;
    }

    private @Nullable Obstacle obstacleTo(byte[] command) {
        Membership current = membership.get();
        differing.keySet().removeIf(id -> current.table().removed().contains(id));
        for (Map.Entry<Long, ForeignDecoder> other : differing.entrySet()) {
            String problem = current.table().member(other.getKey()) == null
                    ? null
                    : other.getValue().problem(commands, command);
            if (problem != null && new ForeignDecoder(schema).problem(commands, command) == null) {
                return new Obstacle(other.getKey(), problem);
            }
        }
        return null;
    }
}
