package dev.coracle.internal.management.client;

import static dev.coracle.internal.management.backup.SnapshotDownloadStream.await;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.management.backup.BackupHeader;
import dev.coracle.internal.management.backup.BackupSender;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Downloads a backup from a member's {@link BackupSender} and writes it to a stream. */
public final class BackupReceiver {
    private static final Duration PIECE_TIMEOUT = Duration.ofMinutes(1);

    /** A backup that a member keeps open for download. */
    private record Session(MembersReply member, long number, BackupHeader head) {}

    private BackupReceiver() {}

    /** Downloads a backup from any member and writes it to {@code out}. Blocks the calling thread. */
    public static void receive(MemberAdminClient calls, OutputStream out) throws IOException {
        Session session = await(calls.atAnyMember(member -> begin(calls, member)));
        WriterSchema schema = await(calls.run(PIECE_TIMEOUT, () -> schemaOf(calls, session)));
        try {
            GroupBackupFormat.write(
                    session.head.withKind(session.member.list().kind()).withSchema(schema),
                    dataOf(calls, session),
                    entries -> {},
                    out);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
        calls.recordBackup(session.member.address(), out);
    }

    private static CompletableFuture<Session> begin(MemberAdminClient calls, MembersReply member) {
        var request = new BackupSender.Request(BackupSender.BEGIN, MemberAdminClient.SNAPSHOT_TIMEOUT.toNanos());
        return calls.callWhileAlive(member.clusterId(), member.address(), BackupSender.RPC, request)
                .thenApply(RpcClientUtils.decoding(member.address(), reply -> session(member, reply)));
    }

    /** Fetches the schema of a member's data. */
    private static CompletableFuture<WriterSchema> schemaOf(MemberAdminClient calls, Session session) {
        var request = new BackupSender.Request(BackupSender.SCHEMA, PIECE_TIMEOUT.toNanos());
        return calls.call(
                        session.member.clusterId(), session.member.address(), BackupSender.RPC, request, PIECE_TIMEOUT)
                .thenApply(WriterSchema::decodeOrUnknown);
    }

    private static Session session(MembersReply member, byte[] reply) throws MalformedException {
        ByteReader in = new ByteReader(reply);
        return new Session(member, in.int64("session"), BackupHeader.decode(in.rest()));
    }

    private static InputStream dataOf(MemberAdminClient calls, Session session) {
        MembersReply member = session.member;
        var request = new BackupSender.Request(session.number, PIECE_TIMEOUT.toNanos());
        return new SnapshotDownloadStream(
                session.head.dataBytes(),
                () -> await(calls.run(
                        PIECE_TIMEOUT,
                        () -> calls.call(
                                member.clusterId(), member.address(), BackupSender.RPC, request, PIECE_TIMEOUT))));
    }
}
