package dev.coracle.race.microraft;

import static dev.coracle.race.microraft.MicroRaftFieldCodec.MODELS;

import io.microraft.RaftEndpoint;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.TriggerLeaderElectionRequest;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serializes MicroRaft's messages as a type letter, the sender, the term, and the type's own fields. */
final class MicroRaftMessageCodec {
    /** The ID of the only group. It is not included in serialized messages. */
    static final String GROUP = "race";

    private MicroRaftMessageCodec() {}

    static void write(RaftMessage message, DataOutput out) throws IOException {
        if (message instanceof AppendEntriesRequest append) {
            writeHead('A', message, out);
            out.writeInt(append.getPreviousLogTerm());
            out.writeLong(append.getPreviousLogIndex());
            out.writeLong(append.getCommitIndex());
            out.writeInt(append.getLogEntries().size());
            for (LogEntry entry : append.getLogEntries()) {
                MicroRaftFieldCodec.write(entry, out);
            }
            writeNumbers(append.getQuerySequenceNumber(), append.getFlowControlSequenceNumber(), out);
        } else if (message instanceof AppendEntriesSuccessResponse success) {
            writeHead('S', message, out);
            out.writeLong(success.getLastLogIndex());
            writeNumbers(success.getQuerySequenceNumber(), success.getFlowControlSequenceNumber(), out);
        } else if (message instanceof AppendEntriesFailureResponse failure) {
            writeHead('F', message, out);
            out.writeLong(failure.getExpectedNextIndex());
            writeNumbers(failure.getQuerySequenceNumber(), failure.getFlowControlSequenceNumber(), out);
        } else if (message instanceof InstallSnapshotRequest install) {
            writeHead('I', message, out);
            writeInstall(install, out);
        } else if (message instanceof InstallSnapshotResponse installed) {
            writeHead('D', message, out);
            out.writeLong(installed.getSnapshotIndex());
            out.writeInt(installed.getRequestedSnapshotChunkIndex());
            writeNumbers(installed.getQuerySequenceNumber(), installed.getFlowControlSequenceNumber(), out);
        } else if (message instanceof VoteRequest vote) {
            writeHead('V', message, out);
            writeLast(vote.getLastLogTerm(), vote.getLastLogIndex(), out);
            out.writeBoolean(vote.isSticky());
        } else if (message instanceof VoteResponse voted) {
            writeHead('v', message, out);
            out.writeBoolean(voted.isGranted());
        } else if (message instanceof PreVoteRequest vote) {
            writeHead('P', message, out);
            writeLast(vote.getLastLogTerm(), vote.getLastLogIndex(), out);
        } else if (message instanceof PreVoteResponse voted) {
            writeHead('p', message, out);
            out.writeBoolean(voted.isGranted());
        } else if (message instanceof TriggerLeaderElectionRequest trigger) {
            writeHead('T', message, out);
            writeLast(trigger.getLastLogTerm(), trigger.getLastLogIndex(), out);
        } else {
            throw new IOException("no bytes for a " + message.getClass().getName());
        }
    }

    private static void writeHead(char type, RaftMessage message, DataOutput out) throws IOException {
        out.writeByte(type);
        MicroRaftFieldCodec.write(message.getSender(), out);
        out.writeInt(message.getTerm());
    }

    private static void writeNumbers(long query, long flowControl, DataOutput out) throws IOException {
        out.writeLong(query);
        out.writeLong(flowControl);
    }

    private static void writeLast(int term, long index, DataOutput out) throws IOException {
        out.writeInt(term);
        out.writeLong(index);
    }

    private static void writeInstall(InstallSnapshotRequest install, DataOutput out) throws IOException {
        out.writeBoolean(install.isSenderLeader());
        out.writeInt(install.getSnapshotTerm());
        out.writeLong(install.getSnapshotIndex());
        out.writeInt(install.getTotalSnapshotChunkCount());
        SnapshotChunk chunk = install.getSnapshotChunk();
        out.writeBoolean(chunk != null);
        if (chunk != null) {
            MicroRaftFieldCodec.write(chunk, out);
        }
        MicroRaftFieldCodec.write(install.getSnapshottedMembers(), out);
        MicroRaftFieldCodec.write(install.getGroupMembersView(), out);
        writeNumbers(install.getQuerySequenceNumber(), install.getFlowControlSequenceNumber(), out);
    }

    static RaftMessage read(DataInput in) throws IOException {
        char type = (char) in.readByte();
        RaftEndpoint sender = MicroRaftFieldCodec.readEndpoint(in);
        int term = in.readInt();
        return switch (type) {
            case 'A' ->
                MODELS.createAppendEntriesRequestBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setPreviousLogTerm(in.readInt())
                        .setPreviousLogIndex(in.readLong())
                        .setCommitIndex(in.readLong())
                        .setLogEntries(readEntries(in))
                        .setQuerySequenceNumber(in.readLong())
                        .setFlowControlSequenceNumber(in.readLong())
                        .build();
            case 'S' ->
                MODELS.createAppendEntriesSuccessResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(in.readLong())
                        .setQuerySequenceNumber(in.readLong())
                        .setFlowControlSequenceNumber(in.readLong())
                        .build();
            case 'F' ->
                MODELS.createAppendEntriesFailureResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setExpectedNextIndex(in.readLong())
                        .setQuerySequenceNumber(in.readLong())
                        .setFlowControlSequenceNumber(in.readLong())
                        .build();
            case 'I' ->
                MODELS.createInstallSnapshotRequestBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setSenderLeader(in.readBoolean())
                        .setSnapshotTerm(in.readInt())
                        .setSnapshotIndex(in.readLong())
                        .setTotalSnapshotChunkCount(in.readInt())
                        .setSnapshotChunk(readOptionalChunk(in))
                        .setSnapshottedMembers(MicroRaftFieldCodec.readEndpoints(in))
                        .setGroupMembersView(MicroRaftFieldCodec.readMembers(in))
                        .setQuerySequenceNumber(in.readLong())
                        .setFlowControlSequenceNumber(in.readLong())
                        .build();
            case 'D' ->
                MODELS.createInstallSnapshotResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setSnapshotIndex(in.readLong())
                        .setRequestedSnapshotChunkIndex(in.readInt())
                        .setQuerySequenceNumber(in.readLong())
                        .setFlowControlSequenceNumber(in.readLong())
                        .build();
            case 'V' ->
                MODELS.createVoteRequestBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogTerm(in.readInt())
                        .setLastLogIndex(in.readLong())
                        .setSticky(in.readBoolean())
                        .build();
            case 'v' ->
                MODELS.createVoteResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setGranted(in.readBoolean())
                        .build();
            case 'P' ->
                MODELS.createPreVoteRequestBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogTerm(in.readInt())
                        .setLastLogIndex(in.readLong())
                        .build();
            case 'p' ->
                MODELS.createPreVoteResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setGranted(in.readBoolean())
                        .build();
            case 'T' ->
                MODELS.createTriggerLeaderElectionRequestBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogTerm(in.readInt())
                        .setLastLogIndex(in.readLong())
                        .build();
            default -> throw new IOException("no message begins with " + (int) type);
        };
    }

    private static List<LogEntry> readEntries(DataInput in) throws IOException {
        int count = in.readInt();
        List<LogEntry> entries = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            entries.add(MicroRaftFieldCodec.readEntry(in));
        }
        return entries;
    }

    private static @Nullable SnapshotChunk readOptionalChunk(DataInput in) throws IOException {
        return in.readBoolean() ? MicroRaftFieldCodec.readChunk(in) : null;
    }
}
