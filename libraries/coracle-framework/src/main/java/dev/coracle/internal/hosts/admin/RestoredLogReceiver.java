package dev.coracle.internal.hosts.admin;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.replicas.HostWideReplicaStorage;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.replicas.ReplicaLifecycleManager;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.management.backup.ChecksummedLogRangeFinder;
import dev.coracle.internal.management.backup.RestoredLogSummary;
import dev.coracle.node.LogStore;
import dev.coracle.node.Reply;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the logs that a client sends to this host during a restore. Each log is stored under a replica key that was
 * reserved in the catalogue, and is not used until the catalogue lists a replica with that key. A log that is never
 * listed is deleted when the host restarts, or when the client stops sending keep-alive requests.
 */
public final class RestoredLogReceiver {
    private static final long LEASE_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** How long a received chunk of a restored log may wait for the shared log to free space. */
    private static final long ROOM_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A restored log that is being written, or is waiting to be listed in the cluster's catalogue of groups. */
    private static final class Stage {
        final LogStore log;
        final ChecksummedLogRangeFinder agreed = new ChecksummedLogRangeFinder();
        long renewedNanos;
        int pieces;
        SnapshotStore.@Nullable Sink sink;
        SnapshotMetadata snapshot = new SnapshotMetadata(0, 0, ConfState.EMPTY);

        Stage(LogStore log) {
            this.log = log;
        }

        SnapshotStore.Sink sink() throws IOException {
            if (sink == null) {
                throw new IOException("no snapshot has begun");
            }
            return sink;
        }
    }

    private final long host;
    private final GroupCatalogueUpdater updater;
    private final LocalReplicaRegistry replicas;
    private final HostWideReplicaStorage files;
    private final World.Worker worker;

    /**
     * The logs that are being restored, by replica key. This field and {@link #used} are accessed only on the worker
     * thread.
     */
    private final Map<Long, Stage> stages = new TreeMap<>();

    /**
     * The IDs (replica keys) of the restored logs that have been opened since this host started. None may be opened
     * again.
     */
    private final Set<Long> used = new HashSet<>();

    RestoredLogReceiver(
            long host,
            GroupCatalogueUpdater updater,
            LocalReplicaRegistry replicas,
            HostWideReplicaStorage files,
            World.Worker worker) {
        this.host = host;
        this.updater = updater;
        this.replicas = replicas;
        this.files = files;
        this.worker = worker;
    }

    /**
     * Handles a client's request for one step of a restore on this host, such as writing a part of a log or aborting
     * the restore.
     */
    public void handle(RestoreStep step, ByteReader in, Reply<VoidResult> reply) throws MalformedException {
        if (step == RestoreStep.AWAIT) {
            await(in.text("group"), in.int64("clusterId"), reply);
        } else if (step == RestoreStep.SCHEMA) {
            long key = in.int64("key");
            String type = in.text("type");
            WriterSchema schema = WriterSchema.decodeOrUnknown(in.rest());
            worker.execute(() -> takeSchema(key, type, schema, reply));
        } else if (step == RestoreStep.RENEW || step == RestoreStep.ABORT) {
            List<Long> keys = in.ids("keys");
            worker.execute(() -> {
                if (step == RestoreStep.ABORT) {
                    keys.forEach(this::end);
                } else if (!stages.keySet().containsAll(keys)) {
                    reply.failed(ReplyCallbackFactory.refused(MemberIds.hostNameOf(host)
                            + " has restarted or waited too long, and dropped the data that it had received"));
                    return;
                }
                keys.stream()
                        .flatMap(key -> Stream.ofNullable(stages.get(key)))
                        .forEach(stage -> stage.renewedNanos = now());
                reply.done(VoidResult.DONE);
            });
        } else {
            Piece piece = new Piece(step, in.int64("key"), in.int32("piece"), in.rest(), now() + ROOM_NANOS, reply);
            worker.execute(() -> take(piece));
        }
    }

    private record Piece(
            RestoreStep step, long key, int number, byte[] data, long deadlineNanos, Reply<VoidResult> reply) {}

    private void take(Piece piece) {
        try {
            Stage stage = piece.number == 0 && used.add(piece.key) ? open(piece.key) : stages.get(piece.key);
            if (stage == null || stage.pieces != piece.number) {
                piece.reply.failed(ReplyCallbackFactory.refused(
                        MemberIds.hostNameOf(host) + " has restarted, or has missed an earlier chunk"));
            } else if (stage.log.hasSpace()
                    && stage.log.makeRoom(0, 2L * piece.data.length + HostWideReplicaStorage.SLACK_BYTES)) {
                write(stage, piece);
                stage.pieces++;
                stage.renewedNanos = now();
                piece.reply.done(VoidResult.DONE);
            } else if (piece.deadlineNanos - now() > 0) {
                worker.schedule(() -> take(piece), updater.timing().tickNanos() / 10);
            } else {
                throw new IOException("its disk is full, or too slow");
            }
        } catch (IOException | StorageException | MalformedException | CodecException | RuntimeException e) {
            end(piece.key);
            piece.reply.failed(
                    ReplyCallbackFactory.refused(MemberIds.hostNameOf(host) + " cannot store it: " + e.getMessage()));
        }
    }

    private void takeSchema(long key, String type, WriterSchema schema, Reply<VoidResult> reply) {
        try {
            if (!stages.containsKey(key) || isListed(key)) {
                throw new IOException("it has restarted, or has missed an earlier chunk");
            }
            files.acceptRestored(type, key, schema);
            reply.done(VoidResult.DONE);
        } catch (IOException e) {
            end(key);
            reply.failed(ReplyCallbackFactory.refused(MemberIds.hostNameOf(host) + ": " + e.getMessage()));
        }
    }

    private Stage open(long key) throws StorageException {
        if (isListed(key)) {
            throw new StorageException("key: " + key + " belongs to a replica");
        }
        Stage stage = new Stage(files.openNewLog(key));
        stages.put(key, stage);
        worker.schedule(() -> expire(key), LEASE_NANOS);
        return stage;
    }

    private void write(Stage stage, Piece piece)
            throws IOException, StorageException, MalformedException, CodecException {
        ByteReader in = new ByteReader(piece.data);
        switch (piece.step) {
            case BEGIN_SNAPSHOT -> {
                stage.snapshot = new SnapshotMetadata(
                        in.int64("index"), in.int64("term"), ConfState.ofVoters(in.int64("member")));
                stage.sink = files.newSnapshots(piece.key).create(0, stage.snapshot);
            }
            case SNAPSHOT_DATA -> stage.sink().data().write(piece.data);
            case END_SNAPSHOT -> {
                stage.sink().commit();
                stage.sink().close();
                stage.sink = null;
                RestoredLogSummary.beginAt(stage.snapshot, stage.log);
            }
            case ENTRIES -> {
                while (in.hasMore()) {
                    Entry entry = EtcdCodec.INSTANCE.entries().decode(in.bytes("entry"));
                    // Append the entry as committed, because the shared log's background compaction moves only
                    // committed entries out of memory.
                    stage.log.append(
                            0, new HardState(entry.term(), 0, entry.index()), List.of(stage.agreed.take(entry)));
                }
            }
            default -> {
                stage.log.syncCommit();
                stage.log.close();
                files.agreementsOf(piece.key).replace(stage.agreed.range());
            }
        }
    }

    private void expire(long key) {
        Stage stage = stages.get(key);
        if (stage != null && now() - stage.renewedNanos >= LEASE_NANOS) {
            end(key);
        } else if (stage != null) {
            worker.schedule(() -> expire(key), LEASE_NANOS);
        }
    }

    /**
     * Ends the restore of one log, and deletes its files unless the cluster's catalogue of groups lists a replica with
     * its key.
     */
    private void end(long key) {
        Stage stage = stages.remove(key);
        if (stage != null && !isListed(key)) {
            Optional.ofNullable(stage.sink).ifPresent(SnapshotStore.Sink::close);
            files.drop(key);
        }
    }

    private boolean isListed(long key) {
        return updater.state().groupsOn(host).stream()
                .flatMap(group -> group.replicas().stream())
                .anyMatch(replica -> replica.key() == key);
    }

    private void await(String group, long clusterId, Reply<VoidResult> reply) {
        updater.catchUp(updater.timing().requestDeadlineNanos(), ReplyCallbackFactory.onDone(reply, state -> {
            GroupMetadata metadata = state.group(group);
            ReplicaLifecycleManager lifecycle = replicas.lifecycle(group);
            if (metadata == null || lifecycle == null || metadata.clusterId() != clusterId) {
                reply.failed(ReplyCallbackFactory.refused("it has been deleted or replaced again"));
                return;
            }
            // Wait for the restored replica to start. If this host no longer has a replica, the group has already moved
            // to other hosts, which also counts as success.
            var unused = lifecycle
                    .whenStarted()
                    .thenRun(() -> Optional.ofNullable(lifecycle.status().whyStopped())
                            .ifPresentOrElse(
                                    reason -> reply.failed(ReplyCallbackFactory.refused(reason)),
                                    () -> reply.done(VoidResult.DONE)));
        }));
    }

    private long now() {
        return updater.timing().nanoTime();
    }
}
