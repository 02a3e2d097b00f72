package dev.coracle.internal.member;

import dev.coracle.CommandRefusedException;
import dev.coracle.World;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.backup.BackupSender;
import dev.coracle.internal.backup.SnapshotTaker;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.identity.PeerAdmission;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.membership.Joiner;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.ClusterIdentity;
import dev.coracle.internal.rpc.Identity;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.status.LocalStatus;
import dev.coracle.internal.status.StatusCall;
import dev.coracle.internal.verify.LocalDigest;
import dev.coracle.internal.version.VersionFloor;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.CallHandler.Responder;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** Routes each incoming call to the component that handles it. */
final class CallDispatcher implements CallHandler {
    private final NodeSlot node;
    private final MemberView view;
    private final TaskHandler<?, ?> tasks;
    private final PeerAdmission admission;
    private final VersionFloor floor;
    private final LocalStatus localStatus;
    private final SnapshotTaker snapshots;
    private final BackupSender backups;
    private final LocalDigest digest;
    private final World.Worker worker;
    private final Timing timing;
    private final Settings<?, ?, ?> settings;
    private final DataDirectory directory;

    CallDispatcher(
            NodeSlot node,
            MemberView view,
            TaskHandler<?, ?> tasks,
            PeerAdmission admission,
            VersionFloor floor,
            LocalStatus localStatus,
            SnapshotTaker snapshots,
            BackupSender backups,
            LocalDigest digest,
            World.Worker worker,
            Timing timing,
            Settings<?, ?, ?> settings,
            DataDirectory directory) {
        this.node = node;
        this.view = view;
        this.tasks = tasks;
        this.admission = admission;
        this.floor = floor;
        this.localStatus = localStatus;
        this.snapshots = snapshots;
        this.backups = backups;
        this.digest = digest;
        this.worker = worker;
        this.timing = timing;
        this.settings = settings;
        this.directory = directory;
    }

    @Override
    public long reservedRequestBytes() {
        return settings.reservedRequestBytes;
    }

    @Override
    public boolean isEssential(int kind) {
        return switch (kind) {
            case CallKind.PROPOSE, CallKind.PROPOSE_WITH_INDEX, CallKind.QUERY, CallKind.AWAIT_APPLIED -> false;
            case CallKind.OPEN_SESSION, CallKind.PROPOSE_IN_SESSION, CallKind.CLOSE_SESSION -> false;
            case CallKind.REQUIRE_VERSION -> false;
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
                    if (directory.member().state() == ClusterFile.State.JOINING) {
                        responder.answer(new Joiner(identity(), settings.replaces, directory.awaitsVote()).encode());
                    } else {
                        responder.refuse(Ids.nameOf(node.id()) + " is not joining");
                    }
                }
                case CallKind.DIALECT ->
                    responder.answer(ClusterFile.dialectText(directory.member().dialect())
                            .getBytes(StandardCharsets.UTF_8));
                case CallKind.PRESENCE -> admission.tellPresence(responder);
                case CallKind.VERSION -> floor.handle(in, responder);
                case CallKind.CONFIRM_IDENTITY -> {
                    Identity identity = Identity.read(in);
                    worker.execute(() -> admission.confirm(identity, responder));
                }
                case CallKind.AWAIT_APPLIED -> awaitApplied(in.int64("index"), readDeadline(in), responder);
                case CallKind.MEMBERS -> {
                    if (directory.member().dialect() == Dialect.NATIVE) {
                        ClusterIdentity cluster = new ClusterIdentity(
                                directory.member().clusterId(),
                                directory.member().clusterName());
                        responder.answer(new MemberList(
                                        node.leader(),
                                        view.members(),
                                        cluster,
                                        tasks.wrapsResults(),
                                        settings.kind,
                                        node.term(),
                                        tasks.slowQuery(),
                                        digest.isPinning())
                                .encode());
                    } else {
                        responder.refuse("a cluster of raft-rs's dialect does not support this kind of client");
                    }
                }
                case CallKind.STATUS ->
                    localStatus.status(
                            timing.requestDeadlineNanos(),
                            orRefusal(
                                    responder,
                                    status -> worker.execute(
                                            () -> responder.answer(StatusCall.encode(localStatus.report(status))))));
                case CallKind.SNAPSHOT -> snapshot(readDeadline(in), responder);
                case CallKind.DIGEST -> responder.answer(digest.handle(request));
                case CallKind.TRY_PIN ->
                    node.readAt(0, readDeadline(in), orRefusal(responder, applied -> {
                        if (!digest.tryPin(() -> responder.answer(new byte[0]))) {
                            responder.refuse(Ids.nameOf(node.id()) + " is writing a snapshot");
                        }
                    }));
                case CallKind.BACKUP -> backups.handle(in, responder);
                default -> tasks.handle(from, kind, in, responder);
            }
        } catch (CommandRefusedException e) {
            responder.answer(TaskCodec.failure(Replies.failure(Failure.Kind.COMMAND_REFUSED, e.getMessage())));
        } catch (MalformedException | IllegalArgumentException e) {
            responder.refuse("request of kind " + kind + ": " + e.getMessage());
        }
    }

    private void awaitApplied(long index, long deadlineNanos, Responder responder) {
        node.readAt(
                index,
                deadlineNanos,
                Replies.of(
                        applied -> responder.answer(new byte[0]),
                        failure -> responder.unknown(
                                Ids.nameOf(node.id()) + " has not applied " + index + ": " + failure.text())));
    }

    private void snapshot(long deadlineNanos, Responder responder) {
        snapshots.take(deadlineNanos, orRefusal(responder, snapshot -> {
            // The flag distinguishes this reply from an older member's.
            responder.answer(new ByteWriter().int64(snapshot.index()).bool(true).toByteArray());
        }));
    }

    private long readDeadline(ByteReader in) throws MalformedException {
        long leftNanos = in.int64("leftNanos");
        ByteReader.require(leftNanos > 0, "leftNanos", leftNanos + " must be greater than 0");
        return timing.nanoTime() + Math.min(leftNanos, TaskHandler.MAX_TIMEOUT_NANOS);
    }

    private static <T> Reply<T> orRefusal(Responder responder, Consumer<T> next) {
        return Replies.of(next, failure -> responder.refuse(failure.text()));
    }

    private Identity identity() {
        ClusterFile file = directory.member();
        return new Identity(file.clusterId(), file.id(), file.incarnation());
    }
}
