package dev.coracle.internal.requests.retry;

import static dev.coracle.internal.foundation.bytes.WireFormat.REST;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.ForeignDecoder;
import dev.coracle.internal.foundation.records.SchemaConflict;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.rpc.AddressedRequest;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.MessagePayload;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.RawNode;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a command out of the log while some member is known to lack one of its subtypes, constants or fields, or to have
 * another field in that place. That member would stop, or misread the command. Thread-safe.
 *
 * <p>A member exchanges the schema of its commands and results with all others when it starts, and with each new leader. A schema
 * changes only at a restart, so nothing is polled. Commands are inspected only while some member's schema differs.
 */
public final class CommandSchemaGate {
    /** Sends the schema of the sender's commands, and returns the receiver's. */
    public static final Rpc<Offer, byte[]> EXCHANGE =
            Rpc.of(27, Role.MEMBER, Purpose.OPERATION, fieldsOf(Offer.class), REST);

    public record Offer(
            long sender, byte[] schema, @Nullable Long receiver) implements AddressedRequest {}

    /** The number of attempts to reach a member other than the leader. The first may use a dead connection. */
    private static final int ATTEMPTS = 3;

    private static final int MAX_MEMBERS = 1024;

    /** The accepted ID of a member that would stop itself because of any conflict, which others can therefore ignore. */
    public static final String CHECKS_ITSELF = "new member";

    private record Obstacle(long member, String problem) {}

    /** The commands of a member whose schema differs from this member's. */
    private record Reader(ForeignDecoder decoder, @Nullable SchemaConflict conflict) {}

    private final Codec<?> commands;
    private final CodecSchema schema;
    private final Supplier<Set<String>> accepted;
    private final DeferredRaftNodeReference node;
    private final Supplier<Membership> membership;
    private final GroupAddressBook contacts;
    private final Caller caller;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    /** The members whose last reported commands differ from this member's. */
    private final Map<Long, Reader> differing = new ConcurrentSkipListMap<>();

    /** The members whose last reported commands and results are this member's. */
    private final Set<Long> agreeing = ConcurrentHashMap.newKeySet();

    /** The exchanges that refusals are waiting for, by member. */
    private final Map<Long, CompletableFuture<Boolean>> confirming = new ConcurrentHashMap<>();

    /**
     * Creates a member's gate.
     *
     * @param declared the member's schema. The gate does nothing unless it describes the commands or results
     * @param accepted supplies the IDs of the changes that this member accepts
     */
    public CommandSchemaGate(
            Codec<?> commands,
            CodecSchema declared,
            Supplier<Set<String>> accepted,
            DeferredRaftNodeReference node,
            Supplier<Membership> membership,
            GroupAddressBook contacts,
            Caller caller,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.commands = commands;
        this.schema = declared.select(name -> name.equals(CodecSchema.COMMANDS) || name.equals(CodecSchema.RESULTS));
        this.accepted = accepted;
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
        return EXCHANGE.call(caller, 0, address, new Offer(node.id(), encoded(), member), GroupAddressBook.TIMEOUT)
                .handle((reply, error) -> {
                    if (error == null) {
                        record(member, reply);
                    }
                    return error == null;
                });
    }

    /** Records another member's schema, and returns this member's. */
    public byte[] answer(Offer offer) {
        record(offer.sender, offer.schema);
        return encoded();
    }

    private byte[] encoded() {
        return WriterSchema.of(schema).withAccepted(accepted.get()).encode();
    }

    private void record(long member, byte[] theirs) {
        WriterSchema other = WriterSchema.decodeOrUnknown(theirs);
        if (other.declared().equals(schema) && agreeing.size() < MAX_MEMBERS) {
            agreeing.add(member);
        } else {
            agreeing.remove(member);
        }
        CodecSchema own = schema.select(CodecSchema.COMMANDS::equals);
        CodecSchema read = other.declared().select(CodecSchema.COMMANDS::equals);
        try {
            if (!read.codecs().isEmpty()
                    && !own.codecs().isEmpty()
                    && !read.equals(own)
                    && differing.size() < MAX_MEMBERS) {
                SchemaConflict conflict = other.accepted().contains(CHECKS_ITSELF)
                        ? null
                        : SchemaConflict.of(own, read, other.acceptedWith(accepted.get()));
                differing.put(member, new Reader(new ForeignDecoder(read), conflict));
                return;
            }
        } catch (IllegalArgumentException unreadable) {
            // The schema counts as unknown.
        }
        differing.remove(member);
    }

    /** Returns whether a member is known to have this member's commands and results, or neither is a record. */
    public boolean agreesWith(long member) {
        return schema.codecs().isEmpty() || agreeing.contains(member);
    }

    /** Returns what this member would misread in a leader's commands and results, or null. */
    public @Nullable SchemaConflict conflictWith(WriterSchema leader) {
        return SchemaConflict.of(leader.declared(), schema, leader.acceptedWith(accepted.get()));
    }

    /** Returns whether a conflict affects the command of a log entry. */
    public boolean affects(SchemaConflict conflict, Entry entry) {
        byte[] data = entry.data();
        byte[] command = entry.type() == EntryType.NORMAL && data != null ? commandIn(data) : null;
        return command != null && conflict.affects(commands, command);
    }

    private static byte @Nullable [] commandIn(byte[] data) {
        try {
            EntryEnvelope envelope = EntryEnvelope.decode(data);
            if (envelope instanceof EntryEnvelope.Command plain) {
                return plain.payload();
            }
            if (envelope instanceof EntryEnvelope.InSession inSession) {
                return inSession.payload();
            }
            return envelope instanceof EntryEnvelope.OfEffects ? commandIn(EffectLogEntry.decode(data)) : null;
        } catch (MalformedException noEnvelope) {
            return null;
        }
    }

    private static byte @Nullable [] commandIn(EffectLogEntry entry) throws MalformedException {
        if (entry instanceof EffectLogEntry.Receive received
                && received.refusal().isEmpty()) {
            MessagePayload message = MessagePayload.decode(received.message());
            return message.isReturn() ? null : message.body();
        }
        return entry instanceof EffectLogEntry.Keyed keyed ? keyed.command() : null;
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
        pass(Objects.requireNonNull(commandIn(data)), deadlineNanos, reply, propose);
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

    private @Nullable String problem(Reader reader, byte[] command) {
        return reader.conflict != null && reader.conflict.affects(commands, command)
                ? "its records differ: " + reader.conflict.changes().text()
                : reader.decoder.problem(commands, command);
    }

    private @Nullable Obstacle obstacleTo(byte[] command) {
        Membership current = membership.get();
        differing.keySet().removeIf(id -> current.table().removed().contains(id));
        for (Map.Entry<Long, Reader> other : differing.entrySet()) {
            String problem = current.table().member(other.getKey()) == null ? null : problem(other.getValue(), command);
            if (problem != null && new ForeignDecoder(schema).problem(commands, command) == null) {
                return new Obstacle(other.getKey(), problem);
            }
        }
        return null;
    }
}
