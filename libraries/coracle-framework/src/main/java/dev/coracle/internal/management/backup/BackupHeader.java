package dev.coracle.internal.management.backup;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;

/**
 * The header of the backup of a single group. {@link GroupBackupFormat} describes the whole backup.
 *
 * @param timeMillis the creation time, in milliseconds since the Unix epoch
 * @param id the ID of the member that wrote the backup
 * @param incarnation the ID of that member's data directory
 * @param address that member's address
 * @param dataBytes the size of the snapshot data
 * @param lastIndex the index of the last entry in the backup
 * @param kind the kind of application that the cluster runs. Unlike the other fields, it is written at the end of the
 *     backup, because older versions would refuse a header with an extra field
 * @param schema the schema of the data. It is not encoded with the header, but as a {@link BackupSchemaEntry}
 */
public record BackupHeader(
        long timeMillis,
        String clusterName,
        long id,
        long incarnation,
        String address,
        SnapshotMetadata snapshot,
        long dataBytes,
        long lastIndex,
        String kind,
        WriterSchema schema) {
    public static BackupHeader of(
            long timeMillis,
            GroupMemberIdentity member,
            String address,
            SnapshotMetadata snapshot,
            long dataBytes,
            long lastIndex) {
        return new BackupHeader(
                timeMillis,
                member.clusterName(),
                member.id(),
                member.incarnation(),
                address,
                snapshot,
                dataBytes,
                lastIndex,
                member.kind(),
                WriterSchema.UNKNOWN);
    }

    public BackupHeader withKind(String newKind) {
        return new BackupHeader(
                timeMillis, clusterName, id, incarnation, address, snapshot, dataBytes, lastIndex, newKind, schema);
    }

    public BackupHeader withSchema(WriterSchema value) {
        return new BackupHeader(
                timeMillis, clusterName, id, incarnation, address, snapshot, dataBytes, lastIndex, kind, value);
    }

    BackupHeader withDataBytes(long bytes) {
        return new BackupHeader(
                timeMillis, clusterName, id, incarnation, address, snapshot, bytes, lastIndex, kind, schema);
    }

    public BackupHeader endingAt(long index) {
        return new BackupHeader(
                timeMillis, clusterName, id, incarnation, address, snapshot, dataBytes, index, kind, schema);
    }

    public byte[] encode() {
        ConfState members = snapshot.confState();
        ByteWriter out = new ByteWriter()
                .int64(timeMillis)
                .text(clusterName)
                .int64(id)
                .int64(incarnation)
                .text(address)
                .int64(snapshot.index())
                .int64(snapshot.term());
        out.ids(members.voters())
                .ids(members.learners())
                .ids(members.votersOutgoing())
                .ids(members.learnersNext());
        return out.bool(members.autoLeave()).int64(dataBytes).int64(lastIndex).toByteArray();
    }

    public static BackupHeader decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        long timeMillis = in.int64("time");
        String clusterName = in.text("clusterName");
        long id = in.int64("id");
        long incarnation = in.int64("incarnation");
        String address = in.text("address");
        long index = in.int64("index");
        long term = in.int64("term");
        ConfState members = new ConfState(
                in.ids("voters"),
                in.ids("learners"),
                in.ids("votersOutgoing"),
                in.ids("learnersNext"),
                in.bool("autoLeave"));
        SnapshotMetadata snapshot = new SnapshotMetadata(index, term, members);
        BackupHeader head = new BackupHeader(
                timeMillis,
                clusterName,
                id,
                incarnation,
                address,
                snapshot,
                in.int64("dataBytes"),
                in.int64("last"),
                ApplicationKindCompatibility.NONE,
                WriterSchema.UNKNOWN);
        in.end("head");
        ByteReader.require(head.dataBytes >= 0, "dataBytes", head.dataBytes + " must not be less than 0");
        ByteReader.require(
                index >= 0 && head.lastIndex >= index,
                "last",
                head.lastIndex + " must not be less than the snapshot's index " + index);
        return head;
    }
}
