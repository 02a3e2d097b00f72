package dev.coracle.internal.process;

import dev.coracle.World;
import dev.coracle.internal.backup.BackupSender;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.identity.PeerAdmission;
import dev.coracle.internal.member.GroupCalls;
import dev.coracle.internal.membership.Joiner;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Identity;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.version.VersionFloor;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.CallHandler.Responder;
import java.nio.charset.StandardCharsets;

/** Handles the calls that concern the process as a whole, and passes all other calls to the root group. */
final class CallDispatcher implements CallHandler {
    private final GroupCalls group;
    private final PeerAdmission admission;
    private final VersionFloor floor;
    private final BackupSender backups;
    private final BackupRecorder lastBackup;
    private final World.Worker worker;
    private final Settings<?, ?, ?> settings;
    private final DataDirectory directory;

    CallDispatcher(
            GroupCalls group,
            PeerAdmission admission,
            VersionFloor floor,
            BackupSender backups,
            BackupRecorder lastBackup,
            World.Worker worker,
            Settings<?, ?, ?> settings,
            DataDirectory directory) {
        this.group = group;
        this.admission = admission;
        this.floor = floor;
        this.backups = backups;
        this.lastBackup = lastBackup;
        this.worker = worker;
        this.settings = settings;
        this.directory = directory;
    }

    @Override
    public long reservedRequestBytes() {
        return settings.reservedRequestBytes;
    }

    @Override
    public boolean isEssential(int kind) {
        return CallKind.of(kind).isEssential();
    }

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        try {
            switch (CallKind.of(kind)) {
                case IDENTIFY -> responder.answer(identity().encode());
                case IDENTIFY_JOINER -> {
                    if (directory.member().state() == ClusterFile.State.JOINING) {
                        responder.answer(new Joiner(identity(), settings.replaces, directory.awaitsVote()).encode());
                    } else {
                        responder.refuse(Ids.nameOf(directory.member().id()) + " is not joining");
                    }
                }
                case DIALECT ->
                    responder.answer(ClusterFile.dialectText(directory.member().dialect())
                            .getBytes(StandardCharsets.UTF_8));
                case PRESENCE -> admission.tellPresence(responder);
                case VERSION -> floor.handle(new ByteReader(request), responder);
                case CONFIRM_IDENTITY -> {
                    Identity identity = Identity.read(new ByteReader(request));
                    worker.execute(() -> admission.confirm(identity, responder));
                }
                case BACKUP -> backups.handle(new ByteReader(request), responder);
                case LAST_BACKUP -> lastBackup.handle(new ByteReader(request), responder);
                default -> group.handle(from, kind, request, responder);
            }
        } catch (MalformedException | IllegalArgumentException e) {
            GroupCalls.refuse(kind, e, responder);
        }
    }

    private Identity identity() {
        ClusterFile file = directory.member();
        return new Identity(file.clusterId(), file.id(), file.incarnation());
    }
}
