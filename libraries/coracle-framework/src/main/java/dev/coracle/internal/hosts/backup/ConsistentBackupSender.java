package dev.coracle.internal.hosts.backup;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.BackupSchemaEntry;
import dev.coracle.internal.management.backup.BackupSender;
import dev.coracle.internal.management.backup.BackupSource;
import dev.coracle.internal.management.backup.VersionRaisingSnapshotSource;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.LogRetentionHolds;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host side of a {@link ConsistentBackupWriter}: holds each group's snapshot and log entries open, and sends them
 * on request. A backup expires after a minute without a request. Thread-safe.
 */
public final class ConsistentBackupSender implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long SNAPSHOT_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final int MAX_BACKUPS = 4;

    /**
     * One group's snapshot and log range within one backup. The mutable fields are accessed only by the worker thread.
     */
    private static final class Part {
        final ConsistentBackupSource source;
        final LogRetentionHolds.Hold hold;
        final BackupSource.Opened snapshot;
        final InputStream data;

        /** The index of the next log entry to send to the client. */
        long first;

        /**
         * The index of the last log entry to send. The backup then ends with one synthetic entry, which records the
         * minimum version that the hosts require, and possibly with a {@link BackupSchemaEntry}.
         */
        long last;

        /** The term of the log entry that precedes the first entry to send. */
        long term;

        Part(ConsistentBackupSource source, LogRetentionHolds.Hold hold, BackupSource.Opened snapshot) {
            this.source = source;
            this.hold = hold;
            this.snapshot = snapshot;
            data = snapshot.source().data();
            last = snapshot.head().lastIndex();
            first = last + 1;
            term = snapshot.head().snapshot().term();
            hold.beginAt(first);
        }
    }

    private static final class Cut {
        /**
         * Each group's part of the backup, by group name. The thread that removes a part from this map must release its
         * resources.
         */
        final Map<String, Part> parts = new ConcurrentSkipListMap<>();

        /**
         * The number of snapshots that are being taken for this backup. The backup does not expire while this number is
         * positive.
         */
        final AtomicInteger opening = new AtomicInteger();

        volatile long usedNanos;
        volatile boolean ended;
    }

    private final BiFunction<String, Long, @Nullable ConsistentBackupSource> sources;
    private final GroupCatalogueChangeDelayer changes;
    private final MemberTiming timing;
    private final World.Worker worker;
    private final Map<Long, Cut> cuts = new ConcurrentSkipListMap<>();
    private final AtomicLong numbers = new AtomicLong();

    /**
     * The requests that await a response. They are tracked here because a closed worker discards its tasks. The thread
     * that removes a request must respond to it.
     */
    private final Map<Long, Reply<byte[]>> unanswered = new ConcurrentSkipListMap<>();

    private volatile boolean closed;

    /**
     * Creates the sender for one host.
     *
     * @param sources a function from a group's name and ID to the backup source of this host's replica. The function
     *     returns null if the replica is not running
     * @param worker a worker thread that may block on disk I/O
     */
    public ConsistentBackupSender(
            BiFunction<String, Long, @Nullable ConsistentBackupSource> sources,
            GroupCatalogueChangeDelayer changes,
            MemberTiming timing,
            World.Worker worker) {
        this.sources = sources;
        this.changes = changes;
        this.timing = timing;
        this.worker = worker;
    }

    /**
     * Handles one of the requests that make up a backup. Completes {@code caller} exactly once, even if the host stops.
     */
    public void handle(ConsistentBackupRequest request, Reply<byte[]> caller) {
        long number = numbers.incrementAndGet();
        unanswered.put(number, caller);
        Reply<byte[]> reply = ReplyCallbackFactory.of(
                bytes -> Optional.ofNullable(unanswered.remove(number)).ifPresent(open -> open.done(bytes)),
                failure -> fail(number, failure));
        worker.execute(() -> {
            try {
                perform(request, reply);
            } catch (IOException | StorageException | RuntimeException | OutOfMemoryError e) {
                reply.failed(ReplyCallbackFactory.refused(String.valueOf(e.getMessage())));
            }
        });
        if (closed) {
            close();
        }
    }

    private void fail(long number, Failure failure) {
        Optional.ofNullable(unanswered.remove(number)).ifPresent(open -> open.failed(failure));
    }

    private void perform(ConsistentBackupRequest request, Reply<byte[]> reply) throws IOException, StorageException {
        Cut cut = cuts.get(request.backup());
        if (cut != null) {
            cut.usedNanos = timing.nanoTime();
        }
        switch (request.step()) {
            case OPEN -> open(cut == null ? begin(request.backup()) : cut, request.group(), request.mark(), reply);
            case MARK -> mark(partOf(cut, request), request.mark(), reply);
            case DATA -> reply.done(partOf(cut, request).data.readNBytes(BackupSender.PIECE_BYTES));
            case ENTRIES -> {
                byte[] entries = nextEntries(partOf(cut, request));
                if (entries.length == 0) {
                    release(Objects.requireNonNull(cut), request.group());
                }
                reply.done(entries);
            }
            case RENEW -> reply.done(new byte[0]);
            case HOLD -> {
                changes.hold(request.backup());
                reply.done(new byte[0]);
            }
            case RESUME -> {
                changes.release(request.backup());
                reply.done(new byte[0]);
            }
            case PROBE -> {
                ConsistentBackupSource source = partOf(cut, request).source;
                long deadlineNanos = timing.requestDeadlineNanos();
                source.catchUp(
                        deadlineNanos,
                        ReplyCallbackFactory.onDone(
                                reply,
                                index -> worker.execute(() -> probe(source, request.mark(), deadlineNanos, reply))));
            }
            case PARTNERS ->
                reply.done(new ByteWriter()
                        .list(partOf(cut, request).source.effects().partners(), (name, out) -> out.text(name))
                        .toByteArray());
            case CLOSE -> {
                end(request.backup());
                reply.done(new byte[0]);
            }
        }
    }

    private static Part partOf(@Nullable Cut cut, ConsistentBackupRequest request) throws IOException {
        Part part = cut == null ? null : cut.parts.get(request.group());
        if (part == null) {
            throw new IOException(
                    "this backup expired after a minute without a request, or its host has restarted: start it again");
        }
        return part;
    }

    private Cut begin(long number) throws IOException {
        if (cuts.size() >= MAX_BACKUPS) {
            throw new IOException("the host is sending " + MAX_BACKUPS + " backups already: retry later");
        }
        Cut cut = new Cut();
        cut.usedNanos = timing.nanoTime();
        cuts.put(number, cut);
        expireLater(number, cut);
        return cut;
    }

    private void expireLater(long number, Cut cut) {
        worker.schedule(
                () -> {
                    if (cut.opening.get() == 0 && timing.nanoTime() - cut.usedNanos >= IDLE_NANOS) {
                        end(number);
                    } else if (!cut.ended) {
                        expireLater(number, cut);
                    }
                },
                IDLE_NANOS / 4);
    }

    private void open(Cut cut, String group, long groupId, Reply<byte[]> reply) {
        ConsistentBackupSource source = sources.apply(group, groupId);
        if (source == null) {
            reply.done(new byte[0]);
            return;
        }
        release(cut, group);
        LogRetentionHolds.Hold hold = source.holds().open();
        cut.opening.incrementAndGet();
        Consumer<Failure> onFailure = failure -> {
            cut.opening.decrementAndGet();
            hold.close();
            worker.execute(source.releaseFiles());
            reply.failed(failure);
        };
        Consumer<BackupSource.Opened> onOpened = opened -> {
            BackupSource.Opened snapshot = VersionRaisingSnapshotSource.original(opened);
            release(cut.parts.put(group, new Part(source, hold, snapshot)));
            cut.usedNanos = timing.nanoTime();
            cut.opening.decrementAndGet();
            if (cut.ended || closed) {
                release(cut, group);
            }
            // Read the number of the group's latest backup barrier (its mark) only after taking the snapshot. If read
            // earlier, the number could be lower than the one in the snapshot.
            reply.done(markOf(source)
                    .rest(snapshot.head()
                            .endingAt(snapshot.head().lastIndex() + syntheticEntries(snapshot))
                            .encode())
                    .toByteArray());
        };
        source.snapshots()
                .open(
                        timing.nanoTime() + SNAPSHOT_NANOS,
                        ReplyCallbackFactory.of(onOpened, onFailure),
                        unreadable -> onFailure.accept(
                                ReplyCallbackFactory.refused(String.valueOf(unreadable.getMessage()))));
    }

    private static int syntheticEntries(BackupSource.Opened snapshot) {
        return snapshot.head().schema().hasCodecs() ? 2 : 1;
    }

    private static ByteWriter markOf(ConsistentBackupSource source) {
        return new ByteWriter()
                .bool(source.effects().origin().hasBegun())
                .int64(source.effects().mark());
    }

    /**
     * Responds once the group has no undelivered messages to deleted groups. If the backup contained such messages, an
     * operator would have to handle them after a restore. If the deadline passes first, responds anyway, because a
     * backup with such messages is better than no backup.
     */
    private void probe(ConsistentBackupSource source, long deleted, long deadlineNanos, Reply<byte[]> reply) {
        if (source.addresses().hasSwept(deleted)
                || source.node().hasStopped()
                || timing.nanoTime() - deadlineNanos >= 0) {
            reply.done(markOf(source).toByteArray());
        } else {
            worker.schedule(() -> probe(source, deleted, deadlineNanos, reply), timing.tickNanos() / 5);
        }
    }

    private void mark(Part part, long mark, Reply<byte[]> reply) {
        EffectState effects = part.source.effects();
        Reply<Long> applied = ReplyCallbackFactory.onDone(
                reply,
                index -> worker.execute(() -> {
                    OptionalLong last = mark == 0 && !effects.origin().hasBegun()
                            ? OptionalLong.of(part.last)
                            : effects.lastIndexBefore(mark);
                    if (last.isPresent()) {
                        part.last = last.getAsLong();
                        reply.done(ByteWriter.bytesOf(part.last + syntheticEntries(part.snapshot)));
                    } else {
                        reply.failed(ReplyCallbackFactory.refused(
                                "its effects have just been enabled, or its replica has received a snapshot"));
                    }
                }));
        if (mark == 0) {
            part.source.catchUp(timing.requestDeadlineNanos(), applied);
        } else {
            part.source.mark(mark, timing.requestDeadlineNanos(), applied);
        }
    }

    private static byte[] nextEntries(Part part) throws IOException, StorageException {
        ByteWriter out = new ByteWriter();
        if (part.first <= part.last) {
            List<Entry> entries = part.source.log().read(part.first, part.last + 1, BackupSender.PIECE_BYTES);
            if (entries.isEmpty()) {
                throw new IOException("entry " + part.first
                        + " is no longer available, because the replica was restarted, has received a snapshot, or has"
                        + " a full disk: start the backup again");
            }
            entries.forEach(entry -> out.bytes(EtcdCodec.INSTANCE.entries().encode(entry)));
            part.first += entries.size();
            part.term = entries.get(entries.size() - 1).term();
        } else if (part.first == part.last + 1) {
            byte[] data =
                    new EntryEnvelope.RequireVersion(part.source.required().get()).encode();
            out.bytes(EtcdCodec.INSTANCE.entries().encode(new Entry(part.term, part.first++, EntryType.NORMAL, data)));
            if (part.snapshot.head().schema().hasCodecs()) {
                out.bytes(EtcdCodec.INSTANCE
                        .entries()
                        .encode(BackupSchemaEntry.of(
                                part.term, part.first++, part.snapshot.head().schema())));
            }
        }
        return out.toByteArray();
    }

    private void end(long number) {
        Cut cut = cuts.remove(number);
        if (cut != null) {
            cut.ended = true;
            cut.parts.keySet().forEach(group -> release(cut, group));
        }
    }

    private static void release(Cut cut, String group) {
        release(cut.parts.remove(group));
    }

    private static void release(@Nullable Part part) {
        if (part != null) {
            part.hold.close();
            try {
                part.snapshot.source().close();
            } catch (IOException e) {
                LOG.warn("closing a snapshot failed: {}", e.toString());
            }
            part.source.releaseFiles().run();
        }
    }

    @Override
    public void close() {
        closed = true;
        cuts.keySet().forEach(this::end);
        unanswered
                .keySet()
                .forEach(number ->
                        fail(number, ReplyCallbackFactory.failure(Failure.Kind.STOPPED, "the host has stopped")));
    }
}
