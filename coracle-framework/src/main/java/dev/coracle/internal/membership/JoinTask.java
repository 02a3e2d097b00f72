package dev.coracle.internal.membership;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.HostAndPort;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.request.VoidTask;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Identity;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.transport.grpc.CallException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes a node in that has its id. */
public record JoinTask(long id, String address, long incarnation) implements VoidTask {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** How long a node that wants to join may take to answer the leader. */
    private static final Duration IDENTIFY_TIMEOUT = Duration.ofSeconds(2);

    public JoinTask {
        HostAndPort.require("address", address, 1);
    }

    @Override
    public int kind() {
        return CallKind.JOIN;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        out.int64(id).text(address).int64(incarnation);
    }

    public static JoinTask read(ByteReader in) throws MalformedException {
        JoinTask read = new JoinTask(in.int64("id"), in.text("address"), in.int64("incarnation"));
        in.end("join request");
        return read;
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        if (local.refusesIncarnations(reply)) {
            return;
        }
        local.withMembership(deadlineNanos, reply, members -> {
            if (isToBeTakenIn(members, local, deadlineNanos, reply)) {
                identify(local, deadlineNanos, reply);
            }
        });
    }

    /** Tells whether the node only lacks its place in the configuration; if not, sees to the reply. */
    private boolean isToBeTakenIn(Membership members, TaskContext local, long deadlineNanos, Reply<Done> reply) {
        MemberTable table = members.table();
        MemberTable.Known known = table.member(id);
        if (known != null) {
            note(known, local, deadlineNanos, reply);
        } else if (table.removed().contains(id)) {
            reply.failed(Replies.refused(Ids.nameOf(id) + " was removed from the cluster; empty its directory,"
                    + " or set it aside, and let it join as a new node"));
        } else if (Long.compareUnsigned(id, table.nextId()) >= 0) {
            reply.failed(Replies.refused("id: " + Long.toUnsignedString(id) + " was not given by this cluster"));
        } else {
            return true;
        }
        return false;
    }

    /** It is a member already, perhaps at another address. */
    private void note(MemberTable.Known known, TaskContext local, long deadlineNanos, Reply<Done> reply) {
        new AnnounceTask(id, address, incarnation).note(known, local, deadlineNanos, reply);
    }

    /**
     * Calls the node before it is added: one that cannot be reached would be of no use to the cluster, and an address
     * of another member must really have become this node's. A node that does not ask for its vote itself, as those of
     * versions that know no such thing, is added as a voter at once.
     */
    private void identify(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        var unused = call(CallKind.IDENTIFY_JOINER, local).whenComplete((answer, error) -> {
            if (TaskContext.kindOf(error) == CallException.Kind.REFUSED) {
                var unusedToo = call(CallKind.IDENTIFY, local)
                        .whenComplete((older, itsTrouble) -> identified(
                                () -> new Joiner(Identity.read(new ByteReader(older)), 0, true),
                                itsTrouble,
                                ConfChangeType.ADD_NODE,
                                local,
                                deadlineNanos,
                                reply));
            } else {
                identified(
                        () -> Joiner.read(new ByteReader(answer)),
                        error,
                        ConfChangeType.ADD_LEARNER_NODE,
                        local,
                        deadlineNanos,
                        reply);
            }
        });
    }

    private CompletableFuture<byte[]> call(int kind, TaskContext local) {
        return local.call(address, kind, new byte[0], IDENTIFY_TIMEOUT);
    }

    /** What a node has answered. */
    private interface Answer {
        Joiner read() throws MalformedException;
    }

    private void identified(
            Answer answer,
            @Nullable Throwable error,
            ConfChangeType type,
            TaskContext local,
            long deadlineNanos,
            Reply<Done> reply) {
        Joiner joiner = null;
        String fault;
        try {
            if (error != null) {
                fault = "it does not answer the leader: " + text(error);
            } else {
                joiner = answer.read();
                fault = fault(joiner.identity());
            }
        } catch (MalformedException e) {
            fault = e.getMessage();
        }
        if (joiner == null || fault != null) {
            String text = "address: " + address + ": " + fault;
            // A node that answers too late may only have a busy machine.
            boolean late = TaskContext.kindOf(error) == CallException.Kind.DEADLINE;
            reply.failed(late ? MajorityCheck.waiting(text) : Replies.refused(text));
            return;
        }
        Joiner found = joiner;
        // Meanwhile it may have been added, by way of another member, and removed again.
        local.withMembership(deadlineNanos, reply, members -> {
            if (isToBeTakenIn(members, local, deadlineNanos, reply)) {
                add(found, type, members, local, deadlineNanos, reply);
            }
        });
    }

    private static @Nullable String text(Throwable error) {
        Throwable cause = error instanceof CompletionException ? error.getCause() : error;
        return cause == null ? error.toString() : cause.getMessage();
    }

    private @Nullable String fault(Identity found) {
        return found.id() == id && found.incarnation() == incarnation
                ? null
                : Ids.nameOf(found.id()) + " listens there";
    }

    private void add(
            Joiner joiner,
            ConfChangeType type,
            Membership members,
            TaskContext local,
            long deadlineNanos,
            Reply<Done> reply) {
        if (joiner.replaces() == local.node().id()) {
            reply.failed(Replies.refused(
                    Ids.nameOf(joiner.replaces()) + " leads, and cannot be replaced as long as it does"));
            return;
        }
        List<Long> givenUp = local.contacts().givenUp(members.configuration());
        List<ConfChangeSingle> changes = new ArrayList<>();
        members.table().members().forEach((member, known) -> {
            // Not of one that has moved, which the log does not say yet.
            boolean sameAddress = known.address().equals(address)
                    && member != local.node().id()
                    && address.equals(local.contacts().addressOf(member));
            if (sameAddress || member == joiner.replaces() || givenUp.contains(member)) {
                LOG.info(
                        "{} joins in place of {}{}",
                        Ids.nameOf(id),
                        Ids.nameOf(member),
                        sameAddress
                                ? ", whose address " + address
                                        + " it has: that one's data directory was emptied or replaced"
                                : member == joiner.replaces()
                                        ? ", as it was told to"
                                        : ", which joined to vote, and was gone before it did");
                changes.add(new ConfChangeSingle(ConfChangeType.REMOVE_NODE, member));
            }
        });
        changes.add(new ConfChangeSingle(type, id));
        if (joiner.votes()) {
            local.contacts().awaitsVote(id);
        }
        Reconfiguration.Goal goal = new Reconfiguration.Goal(
                changes,
                Map.of(id, new MemberTable.Known(address, incarnation)),
                ConfChangeTransition.AUTO,
                type == ConfChangeType.ADD_NODE ? MajorityCheck.Need.ALL : MajorityCheck.Need.MAJORITY);
        new Reconfiguration(local, goal, deadlineNanos, reply).advance(members.configuration());
    }
}
