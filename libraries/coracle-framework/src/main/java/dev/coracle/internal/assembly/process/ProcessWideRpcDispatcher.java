package dev.coracle.internal.assembly.process;

import dev.coracle.internal.assembly.member.GroupRpcDispatcher;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.BackupSender;
import dev.coracle.internal.management.identity.MemberConnectionAdmission;
import dev.coracle.internal.management.membership.JoiningNodeInfo;
import dev.coracle.internal.management.membership.ReachabilityProbe;
import dev.coracle.internal.requests.retry.InlineDecoding;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.requests.version.DataDirectoryDowngradeGuard;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.nio.charset.StandardCharsets;

/** Handles the calls that concern the process as a whole, and passes all other calls to the root group. */
final class ProcessWideRpcDispatcher implements CallHandler {
    private final GroupRpcDispatcher group;
    private final MemberConnectionAdmission admission;
    private final ReachabilityProbe reachability;
    private final DataDirectoryDowngradeGuard downgradeGuard;
    private final BackupSender backups;
    private final LastBackupTimeRecorder lastBackup;
    private final World.Worker worker;
    private final MemberConfiguration<?, ?, ?> settings;
    private final DataDirectory directory;

    ProcessWideRpcDispatcher(
            GroupRpcDispatcher group,
            MemberConnectionAdmission admission,
            ReachabilityProbe reachability,
            DataDirectoryDowngradeGuard downgradeGuard,
            BackupSender backups,
            LastBackupTimeRecorder lastBackup,
            World.Worker worker,
            MemberConfiguration<?, ?, ?> settings,
            DataDirectory directory) {
        this.group = group;
        this.admission = admission;
        this.reachability = reachability;
        this.downgradeGuard = downgradeGuard;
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
    public int maxInlineBytes(int kind) {
        CallKind call = CallKind.of(kind);
        if (call.isCommand() && !settings.inspectsCommands) {
            return InlineDecoding.maxBytes(settings.commands);
        }
        // A query is decoded on the apply thread.
        return call.isQuery() ? InlineDecoding.MAX_BYTES : 0;
    }

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        try {
            switch (CallKind.of(kind)) {
                case IDENTIFY -> responder.answer(identity().encode());
                case IDENTIFY_JOINER -> {
                    if (directory.member().state() == ClusterIdentityFile.State.JOINING) {
                        responder.answer(
                                new JoiningNodeInfo(identity(), settings.replaces, directory.awaitsVote()).encode());
                    } else {
                        responder.refuse(MemberIds.nameOf(directory.member().id()) + " is not joining");
                    }
                }
                case DIALECT ->
                    responder.answer(
                            ClusterIdentityFile.dialectText(directory.member().dialect())
                                    .getBytes(StandardCharsets.UTF_8));
                case PRESENCE -> admission.tellPresence(responder);
                case PROBE_MEMBERS -> reachability.handle(new ByteReader(request), responder);
                case VERSION -> downgradeGuard.handle(new ByteReader(request), responder);
                case CONFIRM_IDENTITY -> {
                    RemoteMemberIdentity identity = RemoteMemberIdentity.read(new ByteReader(request));
                    worker.execute(() -> admission.confirm(identity, responder));
                }
                case BACKUP -> backups.handle(new ByteReader(request), responder);
                case LAST_BACKUP -> lastBackup.handle(new ByteReader(request), responder);
                default -> group.handle(from, kind, request, responder);
            }
        } catch (MalformedException | IllegalArgumentException e) {
            GroupRpcDispatcher.refuse(kind, e, responder);
        }
    }

    private RemoteMemberIdentity identity() {
        ClusterIdentityFile file = directory.member();
        return new RemoteMemberIdentity(file.clusterId(), file.id(), file.incarnation());
    }
}
