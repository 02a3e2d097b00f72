package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.codec.Dialect;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.Admission;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.Connection;
import dev.coracle.transport.grpc.Handshake;
import dev.coracle.transport.grpc.RefusalCode;
import dev.coracle.transport.grpc.Verdict;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Decides which other nodes may talk to this member, and answers their requests. */
final class PeerRequests<C, R extends @Nullable Object> implements CallHandler, Admission {
    /** How long a request may take. */
    private static final long MOST_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Engine<C, R, ?> engine;
    private final Settings<C, R, ?> settings;
    private final DataDirectory directory;

    PeerRequests(Engine<C, R, ?> engine, Settings<C, R, ?> settings, DataDirectory directory) {
        this.engine = engine;
        this.settings = settings;
        this.directory = directory;
    }

    @Override
    public String clusterName() {
        return settings.clusterName;
    }

    @Override
    public Verdict admit(Handshake handshake, Connection connection) {
        Verdict verdict = identify(handshake.node(), handshake.address(), connection);
        if (verdict.isAccepted()) {
            verdict = verdict(handshake.node(), handshake.incarnation());
        }
        if (verdict.isAccepted()) {
            verdict = engine.copies().admit(handshake);
        }
        if (verdict.isAccepted()) {
            learnAddress(handshake);
        }
        return verdict;
    }

    /**
     * Notes where a node listens that talks to this one. A node that is behind does not know the leader yet, or not its new
     * address, and could not answer it.
     */
    private void learnAddress(Handshake handshake) {
        String address = handshake.address();
        MemberTable.Known known = engine.replica().membership().table().member(handshake.node());
        boolean sameDirectory =
                known == null || known.incarnation() == 0 || known.incarnation() == handshake.incarnation();
        if (sameDirectory && !address.isEmpty()) {
            engine.contacts().learnFromMember(handshake.node(), address);
        }
    }

    @Override
    public Verdict admitReceiver(long other, long incarnation) {
        return verdict(other, incarnation);
    }

    @Override
    public Verdict admitCall(long from, int kind, Connection connection) {
        if (!settings.certificateRoles) {
            return Verdict.ACCEPTED;
        }
        Verdict verdict = CertificateRoles.of(connection).mayCall(kind);
        return verdict.isAccepted() && from != RawNode.NONE ? identify(from, "", connection) : verdict;
    }

    @Override
    public Verdict admitCall(long from, Connection connection) {
        if (!settings.certificateRoles) {
            return Verdict.ACCEPTED;
        }
        return from == RawNode.NONE ? CertificateRoles.of(connection).mayCallRaftify() : identify(from, "", connection);
    }

    /**
     * Compares a node's certificate with what is known of the node.
     *
     * @param address where it says that it listens, which counts for one that is no member yet
     */
    private Verdict identify(long other, String address, Connection connection) {
        if (!settings.certificateRoles) {
            return Verdict.ACCEPTED;
        }
        MemberTable.Known known = engine.replica().membership().table().member(other);
        return CertificateRoles.of(connection)
                .maySpeakAs(other, known == null || known.address().isEmpty() ? address : known.address());
    }

    private Verdict verdict(long other, long incarnation) {
        MemberTable table = engine.replica().membership().table();
        if (table.removed().contains(other)) {
            return Verdict.refused(RefusalCode.REMOVED, Member.nameOf(other) + " was removed from the cluster");
        }
        String refusal = Identity.refusal(other, knownIncarnation(table, other), incarnation);
        return refusal == null ? Verdict.ACCEPTED : Verdict.refused(RefusalCode.INCARNATION, refusal);
    }

    private long knownIncarnation(MemberTable table, long other) {
        MemberTable.Known known = table.member(other);
        if (known != null && known.incarnation() != 0) {
            return known.incarnation();
        }
        return engine.file().confirmed().getOrDefault(other, 0L);
    }

    @Override
    public boolean isEssential(int kind) {
        return switch (kind) {
            case CallKind.PROPOSE, CallKind.PROPOSE_WITH_INDEX, CallKind.QUERY, CallKind.AWAIT_APPLIED -> false;
            case CallKind.OPEN_SESSION, CallKind.PROPOSE_IN_SESSION, CallKind.CLOSE_SESSION -> false;
            default -> true;
        };
    }

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        try {
            ByteReader in = new ByteReader(request);
            switch (kind) {
                case CallKind.IDENTIFY -> responder.answer(identity().encode());
                case CallKind.IDENTIFY_JOINER -> {
                    if (engine.file().state() == ClusterFile.State.JOINING) {
                        responder.answer(new Joiner(identity(), settings.replaces, directory.awaitsVote()).encode());
                    } else {
                        responder.refuse(Member.nameOf(engine.id()) + " does not join");
                    }
                }
                case CallKind.DIALECT ->
                    responder.answer(
                            ClusterFile.dialectText(engine.file().dialect()).getBytes(StandardCharsets.UTF_8));
                case CallKind.CONFIRM_IDENTITY -> {
                    Identity identity = Identity.read(in);
                    engine.worker().execute(() -> confirm(identity, responder));
                }
                case CallKind.AWAIT_APPLIED -> awaitApplied(in.int64("index"), in.int64("leftNanos"), responder);
                case CallKind.MEMBERS -> {
                    if (engine.file().dialect() == Dialect.NATIVE) {
                        ClusterIdentity cluster = new ClusterIdentity(
                                engine.file().clusterId(), engine.file().clusterName());
                        responder.answer(new MemberList(engine.leader(), engine.members(), cluster).encode());
                    } else {
                        responder.refuse("a cluster of raft-rs's dialect takes no clients of this kind");
                    }
                }
                case CallKind.STATUS ->
                    engine.requests()
                            .status(
                                    engine.requestDeadlineNanos(),
                                    orRefusal(
                                            responder,
                                            status -> engine.worker()
                                                    .execute(() -> responder.answer(engine.requests()
                                                            .report(status)
                                                            .encode()))));
                case CallKind.SNAPSHOT -> {
                    long leftNanos = in.int64("leftNanos");
                    ByteReader.require(leftNanos > 0, "leftNanos", leftNanos + " must be greater than 0");
                    engine.snapshotRequests()
                            .take(
                                    engine.nanoTime() + Math.min(leftNanos, MOST_NANOS),
                                    orRefusal(
                                            responder,
                                            snapshot -> responder.answer(new ByteWriter()
                                                    .int64(snapshot.index())
                                                    // Tells this answer from an older member's.
                                                    .bool(true)
                                                    .toByteArray())));
                }
                case CallKind.BACKUP -> engine.backups().handle(in, responder);
                default -> perform(Wire.Head.read(in), task(from, kind, in), responder);
            }
        } catch (CommandRefusedException e) {
            responder.answer(Wire.failure(new Failure(Failure.Kind.COMMAND_REFUSED, RawNode.NONE, e.text())));
        } catch (MalformedException | IllegalArgumentException e) {
            responder.refuse("request of kind " + kind + ": " + e.getMessage());
        }
    }

    /** Has the state machine answer a question. The applier's. */
    private R answer(byte[] query) {
        if (settings.machine instanceof QueryableStateMachine<C, R> queryable) {
            return queryable.query(settings.commands.decode(query));
        }
        throw new CommandRefusedException("the state machine answers no questions of clients: let "
                + settings.machine.getClass().getName() + " implement QueryableStateMachine");
    }

    private void awaitApplied(long index, long leftNanos, Responder responder) throws MalformedException {
        ByteReader.require(leftNanos > 0, "leftNanos", leftNanos + " must be greater than 0");
        engine.requests().readAt(index, engine.nanoTime() + Math.min(leftNanos, MOST_NANOS), new Reply<>() {
            @Override
            public void done(Long applied) {
                responder.answer(new byte[0]);
            }

            @Override
            public void failed(Failure failure) {
                responder.unknown(Member.nameOf(engine.id()) + " has not applied " + index + ": " + failure.text());
            }
        });
    }

    private static <T> Reply<T> orRefusal(Responder responder, Consumer<T> next) {
        return new Reply<>() {
            @Override
            public void done(T result) {
                next.accept(result);
            }

            @Override
            public void failed(Failure failure) {
                responder.refuse(failure.text());
            }
        };
    }

    private Identity identity() {
        ClusterFile file = engine.file();
        return new Identity(file.clusterId(), file.id(), file.incarnation());
    }

    private LeaderTask<?> task(long from, int kind, ByteReader in) throws MalformedException {
        return switch (kind) {
            case CallKind.JOIN_TICKET -> MemberTasks.Reserve.read(in);
            case CallKind.JOIN -> Join.read(in);
            case CallKind.PROPOSE -> Tasks.Propose.read(in, engine.replica().rules(), settings);
            case CallKind.PROPOSE_WITH_INDEX ->
                new Tasks.ProposeWithIndex<>(
                        Tasks.checked(in.rest(), engine.replica().rules(), settings), settings.results);
            case CallKind.QUERY -> new Tasks.Query<>(in.rest(), settings.results, this::answer);
            case CallKind.ANNOUNCE -> MemberTasks.Announce.read(in);
            case CallKind.REMOVE -> MemberTasks.Remove.read(in);
            case CallKind.LEAVE_JOINT -> new MemberTasks.LeaveJoint();
            case CallKind.TRANSFER -> Tasks.Transfer.read(in);
            case CallKind.CHANGE_MEMBERS -> ChangeMembers.read(in, from);
            case CallKind.CHANGE_ROLES -> RoleChange.read(in);
            case CallKind.OPEN_SESSION -> SessionTasks.OpenSession.read(in);
            case CallKind.PROPOSE_IN_SESSION -> SessionTasks.ProposeInSession.read(in, settings);
            case CallKind.CLOSE_SESSION -> SessionTasks.CloseSession.read(in);
            default -> throw new MalformedException("kind", kind + " is not known here");
        };
    }

    private <T extends @Nullable Object> void perform(Wire.Head head, LeaderTask<T> task, Responder responder) {
        long deadlineNanos = engine.nanoTime() + Math.min(head.leftNanos(), MOST_NANOS);
        Reply<T> reply = new SessionReply<>() {
            @Override
            public void done(T result) {
                byte[] answer = Wire.result(task, result);
                if (task.kind() == CallKind.QUERY) {
                    responder.answerOrRepeat(answer, Duration.ofNanos(deadlineNanos - engine.nanoTime()));
                } else {
                    responder.answer(answer);
                }
            }

            @Override
            public void refusedByLog(Failure refusal) {
                responder.answer(Wire.refusalByLog(refusal));
            }

            @Override
            public void failed(Failure failure) {
                responder.answer(Wire.failure(failure));
            }
        };
        LocalNode local = engine.local();
        if (local == null) {
            reply.failed(engine.notRunning());
        } else if (head.relayed() && local.node().view().leader() != engine.id()) {
            var unused = engine.route()
                    .relay(task, local, Math.min(head.leftNanos(), MOST_NANOS))
                    .thenAccept(responder::answer);
        } else if (local.node().view().leader() != engine.id()) {
            // The caller took this node for the leader; if it knew better it would be asked again.
            reply.failed(local.notLeader(engine.leader()));
        } else {
            task.perform(local, deadlineNanos, reply);
        }
    }

    /** Promises, on disk first, to accept a node's id with this directory only. */
    private void confirm(Identity other, Responder responder) {
        ClusterFile file = engine.file();
        MemberTable table = engine.replica().membership().table();
        boolean first = file.firstMembers().stream().anyMatch(known -> known.id() == other.id());
        String refusal = Identity.refusal(other.id(), knownIncarnation(table, other.id()), other.incarnation());
        if (other.clusterId() != file.clusterId()) {
            refusal = "it belongs to another cluster, or was started with another list of members";
        } else if (other.id() == engine.id()) {
            refusal = Member.nameOf(engine.id()) + " listens here; two nodes have the same id";
        } else if (table.removed().contains(other.id())) {
            refusal = Member.nameOf(other.id())
                    + " was removed from the cluster; let it join as a new node, with an empty"
                    + " directory and join instead of members";
        } else if (!first && table.member(other.id()) == null) {
            refusal = Member.nameOf(other.id()) + " is none of the members";
        }
        if (refusal != null) {
            responder.refuse(refusal);
            return;
        }
        try {
            directory.change(known -> known.withConfirmed(other.id(), other.incarnation()));
            responder.answer(new byte[0]);
        } catch (StorageException e) {
            responder.unknown(String.valueOf(e.getMessage()));
            engine.onFailure(e);
        }
    }
}
