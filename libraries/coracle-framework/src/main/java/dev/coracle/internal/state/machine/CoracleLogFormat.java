package dev.coracle.internal.state.machine;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.Member;
import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.BytesCodec;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Coracle's native log format: commands are in an {@link EntryEnvelope}, and snapshots start with a
 * {@link SnapshotHeader}.
 */
public final class CoracleLogFormat implements LogFormat {
    public static final CoracleLogFormat INSTANCE = new CoracleLogFormat();

    private record TimeContext(long timeMillis, byte[] bytes) {}

    /**
     * The most recently encoded timestamp for a log entry's context field. It is cached, so that commands proposed in
     * the same millisecond share one array.
     */
    private volatile @Nullable TimeContext lastContext;

    private CoracleLogFormat() {}

    @Override
    public ConfChangeCodec changes() {
        return EtcdConfChangeCodec.INSTANCE;
    }

    @Override
    public int overheadBytes() {
        // The overhead is the envelope around the command, plus the timestamp in the entry's context.
        return EntryEnvelope.SESSION_OVERHEAD_BYTES + Long.BYTES;
    }

    @Override
    public byte[] wrap(byte[] command) {
        return EntryEnvelope.wrap(command);
    }

    @Override
    public <C> Codec<C> commandCodec(Codec<C> commands) {
        return BytesCodec.uncopied(commands);
    }

    @Override
    public EntryEnvelope decode(byte[] data) throws MalformedException {
        return EntryEnvelope.decode(data);
    }

    @Override
    public byte @Nullable [] nextContext() {
        return null;
    }

    @Override
    public byte[] commandContext(long timeMillis) {
        TimeContext context = lastContext;
        if (context == null || context.timeMillis != timeMillis) {
            context = new TimeContext(timeMillis, ByteWriter.bytesOf(timeMillis));
            lastContext = context;
        }
        return context.bytes;
    }

    @Override
    public EntryInfo entryInfo(long index, byte @Nullable [] context) {
        // The entry's context starts with its timestamp. Ignore any further bytes, so that later versions can add
        // fields.
        return context == null || context.length < Long.BYTES
                ? EntryInfo.of(index, null)
                : EntryInfo.of(
                        index, Instant.ofEpochMilli(ByteBuffer.wrap(context).getLong()));
    }

    @Override
    public void applied(byte @Nullable [] context, @Nullable Object result) {}

    @Override
    public Bytes changeContext(List<MemberTable.Details> known) {
        return ConfChangeContextCodec.encode(known);
    }

    @Override
    public SortedMap<Long, MemberTable.Details> memberUpdates(ConfChangeV2 change) throws MalformedException {
        return ConfChangeContextCodec.decode(change);
    }

    @Override
    public void writeHead(SnapshotHeader head, OutputStream out) throws IOException {
        head.write(out);
    }

    @Override
    public SnapshotHeader readHead(InputStream in, ConfState configuration, MemberTable previous) throws IOException {
        return SnapshotHeader.read(in);
    }

    @Override
    public ConfState initialConfiguration(List<Member> firstMembers) {
        return ConfState.EMPTY;
    }
}
