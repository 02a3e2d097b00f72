package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import dev.coracle.raft.RawNode;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What only the leader can do: commands and leadership. Sessions and members have classes of their own. */
final class Tasks {
    private Tasks() {}

    /** One that has no result. */
    interface Silent extends LeaderTask<Done> {
        @Override
        default void writeResult(Done result, ByteWriter out) {}

        @Override
        default Done readResult(ByteReader in) {
            return Done.DONE;
        }
    }

    /** The data of an entry that came over the network, if every member will be able to apply it. */
    static <C> byte[] checked(byte[] data, DialectRules rules, Settings<C, ?, ?> settings) throws MalformedException {
        if (!(rules.decode(data) instanceof Envelope.Command command)) {
            throw new MalformedException("command", "it must be one of the application");
        }
        ApplicationCode.check(command.payload(), settings.commands, settings.commandCheck);
        return data;
    }

    /** One that replicates a command of the application, and has the state machine's result. */
    abstract static class OfCommand<R extends @Nullable Object> implements LeaderTask<R> {
        /** The command in its envelope. */
        final byte[] data;

        final Codec<R> results;

        OfCommand(byte[] data, Codec<R> results) {
            this.data = data;
            this.results = results;
        }

        @Override
        public final void write(ByteWriter out) {
            out.rest(data);
        }

        @Override
        public final void writeResult(R result, ByteWriter out) {
            out.rest(results.encode(result));
        }

        @Override
        public final R readResult(ByteReader in) {
            return results.decode(in.rest());
        }
    }

    /** Replicates a command. */
    static final class Propose<R extends @Nullable Object> extends OfCommand<R> {
        /** @param data the command in its envelope */
        Propose(byte[] data, Codec<R> results) {
            super(data, results);
        }

        @Override
        public int kind() {
            return CallKind.PROPOSE;
        }

        @Override
        public boolean isRepeatable() {
            return false;
        }

        /** Reads a command that came over the network, and makes sure that every member will be able to. */
        static <C, R extends @Nullable Object> Propose<R> read(
                ByteReader in, DialectRules rules, Settings<C, R, ?> settings) throws MalformedException {
            return new Propose<>(checked(in.rest(), rules, settings), settings.results);
        }

        @Override
        @SuppressWarnings("unchecked") // What the state machine returned for a command of its own.
        public void perform(LocalNode local, long deadlineNanos, Reply<R> reply) {
            if (isEmpty(reply)) {
                return;
            }
            local.propose(data, deadlineNanos, (Reply<@Nullable Object>) (Reply<?>) reply);
        }

        @Override
        @SuppressWarnings("unchecked") // What the state machine returned for a command of its own.
        public void performAt(RaftifyLeader leader, long deadlineNanos, Reply<R> reply) {
            if (!isEmpty(reply)) {
                leader.propose(data, deadlineNanos, (Reply<@Nullable Object>) (Reply<?>) reply);
            }
        }

        /** In a cluster without envelopes: an entry without data is one that no state machine sees. */
        private boolean isEmpty(Reply<R> reply) {
            if (data.length == 0) {
                reply.failed(
                        LeaderTask.refused("command: 0 bytes, must have at least 1 in a cluster of raft-rs's dialect"));
            }
            return data.length == 0;
        }
    }

    /** Replicates a command, and tells the index of its entry, too. */
    record ProposeWithIndex<R extends @Nullable Object>(byte[] data, Codec<R> results)
            implements LeaderTask<Applied<R>> {
        @Override
        public int kind() {
            return CallKind.PROPOSE_WITH_INDEX;
        }

        @Override
        public boolean isRepeatable() {
            return false;
        }

        @Override
        public void write(ByteWriter out) {
            out.rest(data);
        }

        @Override
        @SuppressWarnings({"unchecked", "NullAway"}) // What the state machine returned for a command of its own.
        public void perform(LocalNode local, long deadlineNanos, Reply<Applied<R>> reply) {
            local.propose(data, deadlineNanos, new Reply<@Nullable Object>() {
                @Override
                public void done(@Nullable Object result) {
                    throw Check.unreachable("a command is an entry of the log");
                }

                @Override
                public void done(@Nullable Object result, long index) {
                    reply.done(new Applied<>(index, (R) result));
                }

                @Override
                public void failed(Failure failure) {
                    reply.failed(failure);
                }
            });
        }

        @Override
        public void writeResult(Applied<R> applied, ByteWriter out) {
            out.int64(applied.index());
            Wire.writeResult(applied.result(), results, out);
        }

        @Override
        public Applied<R> readResult(ByteReader in) throws MalformedException {
            return new Applied<>(in.int64("index"), Wire.readResult(in, results));
        }
    }

    /**
     * Has the leader's state machine answer a question.
     *
     * @param query the question's bytes, which no entry holds
     * @param machine answers it, if this node leads
     */
    record Query<R extends @Nullable Object>(byte[] query, Codec<R> results, Function<byte[], R> machine)
            implements LeaderTask<R> {
        @Override
        public int kind() {
            return CallKind.QUERY;
        }

        @Override
        public boolean isRepeatable() {
            return true;
        }

        @Override
        public boolean isTriedInParts() {
            return true;
        }

        @Override
        public boolean isReadOnly() {
            return true;
        }

        @Override
        public void write(ByteWriter out) {
            out.rest(query);
        }

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<R> reply) {
            local.node().read(deadlineNanos, LeaderTask.onDone(reply, index -> {
                R answer;
                try {
                    answer = ApplicationCode.call(machine, query);
                } catch (ApplicationCode.FailedException e) {
                    reply.failed(new Failure(
                            Failure.Kind.COMMAND_REFUSED,
                            RawNode.NONE,
                            e.thrown() instanceof CommandRefusedException refusal
                                    ? refusal.text()
                                    : "the query threw: " + e.getMessage()));
                    return;
                }
                reply.done(answer);
            }));
        }

        @Override
        public void writeResult(R result, ByteWriter out) {
            Wire.writeResult(result, results, out);
        }

        @Override
        public R readResult(ByteReader in) throws MalformedException {
            return Wire.readResult(in, results);
        }
    }

    /** Hands leadership to a voter. */
    record Transfer(long target) implements Silent {
        @Override
        public int kind() {
            return CallKind.TRANSFER;
        }

        @Override
        public boolean isRepeatable() {
            return true;
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(target);
        }

        static Transfer read(ByteReader in) throws MalformedException {
            Transfer read = new Transfer(in.int64("target"));
            in.end("transfer");
            return read;
        }

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<Done> reply) {
            local.withMembership(deadlineNanos, reply, members -> {
                if (members.configuration().voters().contains(target)) {
                    local.node()
                            .transferLeadership(
                                    target, deadlineNanos, LeaderTask.onDone(reply, leader -> reply.done(Done.DONE)));
                } else {
                    reply.failed(LeaderTask.refused("id: " + Long.toUnsignedString(target) + " is no voter"));
                }
            });
        }

        @Override
        public void performAt(RaftifyLeader leader, long deadlineNanos, Reply<Done> reply) {
            leader.transfer(target, deadlineNanos, reply);
        }
    }
}
