package dev.coracle.internal.hosts.backup;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.management.backup.BackupHeader;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the parts of one {@link ConsistentBackupWriter}. A part is one group's snapshot and log, which a host keeps
 * available until they are downloaded. A part that fails is discarded, and can be requested again.
 */
final class PerGroupBackupTracker implements AutoCloseable {
    private static final int MAX_FAILURES = 3;

    /** The maximum number of concurrent requests, which is well below a client's limit on pending requests. */
    private static final int REQUESTS_AT_ONCE = 256;

    private record Part(GroupMetadata metadata, long host, boolean begun, long mark, BackupHeader head) {}

    /** Identifies the replica that supplies a group's data for the backup. */
    private record Source(String group, long clusterId, long memberId) {
        static Source of(GroupMetadata group, long host) {
            return new Source(
                    group.name(),
                    group.clusterId(),
                    Objects.requireNonNull(group.replicaOn(host)).memberId());
        }

        @Nullable
        ReplicaMetadata in(GroupCatalogueState catalogue) {
            GroupMetadata metadata = catalogue.group(group);
            ReplicaMetadata replica = metadata == null || metadata.clusterId() != clusterId
                    ? null
                    : metadata.replicaOn(MemberIds.hostOf(memberId));
            return replica != null && replica.memberId() == memberId ? replica : null;
        }
    }

    private interface Update {
        Part of(Part part, ByteReader reply) throws MalformedException;
    }

    private final BackupSourceClient hosts;
    private final long number;
    private final Map<String, Part> parts = new LinkedHashMap<>();
    private final Set<Long> used = new LinkedHashSet<>();
    private final Map<Source, Integer> failures = new HashMap<>();

    /**
     * The errors that replicas have returned, kept until they are checked against the catalogue (the cluster's list of
     * groups). An error is harmless if the catalogue shows that the replica was moved, replaced or deleted. Any other
     * error fails the backup.
     */
    private final Map<Source, IOException> unexplained = new LinkedHashMap<>();

    PerGroupBackupTracker(BackupSourceClient hosts, long number) {
        this.hosts = hosts;
        this.number = number;
    }

    boolean has(String group) {
        return parts.containsKey(group);
    }

    boolean haveEffects() {
        return parts.values().stream().anyMatch(Part::begun);
    }

    long highestMark() {
        return parts.values().stream().mapToLong(Part::mark).max().orElse(0);
    }

    /**
     * Updates this tracker from a newer catalogue (the cluster's list of groups). Discards the snapshots that were
     * taken on replicas that are no longer listed. If a request to a replica failed earlier, throws that error, unless
     * the replica has been moved, replaced or deleted.
     */
    void follow(GroupCatalogueState catalogue) throws IOException {
        requireExplained(catalogue);
        parts.values().removeIf(part -> Source.of(part.metadata, part.host).in(catalogue) == null);
    }

    void requireExplained(GroupCatalogueState catalogue) throws IOException {
        for (Map.Entry<Source, IOException> failure : unexplained.entrySet()) {
            ReplicaMetadata replica = failure.getKey().in(catalogue);
            if (replica != null && !replica.leaving()) {
                throw failure.getValue();
            }
        }
        unexplained.clear();
    }

    /**
     * Takes snapshots of the given groups concurrently, and returns false if any snapshot has failed. If a host does
     * not run a group, the next host is tried. After a failure no other host is tried, because taking the snapshot may
     * have crashed the replica and could crash the others too.
     */
    boolean maybeOpen(List<GroupMetadata> groups) {
        for (boolean leaving : List.of(false, true)) {
            for (long host : hosts.ids()) {
                List<GroupMetadata> there = groups.stream()
                        .filter(group ->
                                !has(group.name()) && group.hosts(leaving).contains(host))
                        .toList();
                if (!there.isEmpty() && unexplained.isEmpty()) {
                    open(host, there);
                }
            }
        }
        return unexplained.isEmpty();
    }

    private void open(long host, List<GroupMetadata> groups) {
        used.add(host);
        renewAllBut(host);
        Map<GroupMetadata, CompletableFuture<byte[]>> replies = new LinkedHashMap<>();
        groups.forEach(
                group -> replies.put(group, send(host, ConsistentBackupRequest.Step.OPEN, group.name(), group.id())));
        replies.forEach((group, reply) -> {
            Source source = Source.of(group, host);
            try {
                ByteReader in = new ByteReader(SnapshotDownloadStream.await(reply));
                if (in.hasMore()) {
                    Part part =
                            new Part(group, host, in.bool("begun"), in.int64("mark"), BackupHeader.decode(in.rest()));
                    // Accept the snapshot only if it comes from the expected replica. The host may run a different
                    // replica, because its catalogue may be older or newer than this backup's.
                    if (part.head.id() == source.memberId) {
                        parts.put(group.name(), part);
                    }
                }
            } catch (IOException | MalformedException e) {
                unexplained.put(source, failed(group.name(), e));
            }
        });
    }

    /**
     * Fetches each group's mark, the number of the latest backup barrier that the group has passed. Returns false if a
     * snapshot that was taken for this backup has become unavailable. See {@link ConsistentBackupRequest.Step#PROBE}.
     */
    boolean maybeProbe(long deleted) {
        return maybeUpdate(
                part -> true,
                ConsistentBackupRequest.Step.PROBE,
                deleted,
                (part, in) -> in.hasMore()
                        ? new Part(part.metadata, part.host, in.bool("begun"), in.int64("mark"), part.head)
                        : part);
    }

    /**
     * Determines the log entry at which each group's backup ends. Each group appends a barrier entry with the number
     * {@code mark}, and its backup ends just before that entry. A group that has never used effects needs no barrier,
     * and only confirms that it still has not used any. Returns false if one of this backup's snapshots has become
     * unavailable.
     */
    boolean maybeMark(long mark) {
        Update ending = (part, in) ->
                new Part(part.metadata, part.host, part.begun, mark, part.head.endingAt(in.int64("lastIndex")));
        return maybeUpdate(Part::begun, ConsistentBackupRequest.Step.MARK, mark, ending)
                && maybeUpdate(part -> !part.begun, ConsistentBackupRequest.Step.MARK, 0, ending);
    }

    private boolean maybeUpdate(Predicate<Part> which, ConsistentBackupRequest.Step step, long value, Update update) {
        int count = parts.size();
        List<Part> chosen = parts.values().stream().filter(which).toList();
        for (int first = 0; first < chosen.size(); first += REQUESTS_AT_ONCE) {
            Map<Part, CompletableFuture<byte[]>> replies = new LinkedHashMap<>();
            chosen.subList(first, Math.min(chosen.size(), first + REQUESTS_AT_ONCE))
                    .forEach(part -> replies.put(part, send(part.host, step, part.metadata.name(), value)));
            replies.forEach((part, reply) -> {
                try {
                    parts.put(
                            part.metadata.name(), update.of(part, new ByteReader(SnapshotDownloadStream.await(reply))));
                } catch (IOException | MalformedException e) {
                    forget(Source.of(part.metadata, part.host), e);
                }
            });
        }
        return parts.size() == count;
    }

    private void forget(Source source, Exception cause) {
        parts.remove(source.group);
        if (failures.merge(source, 1, Integer::sum) >= MAX_FAILURES) {
            unexplained.put(source, failed(source.group, cause));
        }
    }

    /** Returns the groups and shard sets with which a group exchanges messages. */
    List<String> partnersOf(String group) throws IOException {
        Part part = parts.get(group);
        if (part == null || !part.begun) {
            return List.of();
        }
        ByteReader reply = fetch(part, ConsistentBackupRequest.Step.PARTNERS, group);
        try {
            return reply.list("partners", each -> each.text("name"));
        } catch (MalformedException e) {
            throw failed(group, e);
        }
    }

    void write(String group, OutputStream out) throws IOException, StorageException {
        Part part = Objects.requireNonNull(parts.get(group));
        String kind = part.metadata.traits().kind();
        InputStream data = new SnapshotDownloadStream(
                part.head.dataBytes(),
                () -> fetch(part, ConsistentBackupRequest.Step.DATA, group).rest());
        GroupBackupFormat.write(
                part.head.withKind(kind),
                data,
                sink -> {
                    try {
                        for (ByteReader page = fetch(part, ConsistentBackupRequest.Step.ENTRIES, group);
                                page.hasMore();
                                page = fetch(part, ConsistentBackupRequest.Step.ENTRIES, group)) {
                            while (page.hasMore()) {
                                sink.accept(EtcdCodec.INSTANCE.entries().decode(page.bytes("entry")));
                            }
                        }
                    } catch (MalformedException | CodecException e) {
                        throw failed(group, e);
                    }
                },
                out);
    }

    private ByteReader fetch(Part part, ConsistentBackupRequest.Step step, String group) throws IOException {
        renewAllBut(part.host);
        return await(group, send(part.host, step, group, 0));
    }

    private void renewAllBut(long busy) {
        for (long host : used) {
            if (host != busy) {
                var unused = send(host, ConsistentBackupRequest.Step.RENEW, "", 0);
            }
        }
    }

    private CompletableFuture<byte[]> send(long host, ConsistentBackupRequest.Step step, String group, long mark) {
        return hosts.call(host, new ConsistentBackupRequest(step, number, group, mark));
    }

    private static ByteReader await(String group, CompletableFuture<byte[]> reply) throws IOException {
        try {
            return new ByteReader(SnapshotDownloadStream.await(reply));
        } catch (IOException e) {
            throw failed(group, e);
        }
    }

    private static IOException failed(String group, Exception cause) {
        return new IOException(
                "the backup of group \"" + group + "\" failed: "
                        + MemberIds.namingHosts(String.valueOf(cause.getMessage())) + ". "
                        + HostBackupHeader.LEAVE_OUT,
                cause);
    }

    /**
     * Asks the given hosts to perform one step of the backup, and waits for their responses. Failures are ignored,
     * because a host eventually releases its resources for a backup on its own.
     */
    void tell(Collection<Long> receivers, ConsistentBackupRequest.Step step) {
        for (CompletableFuture<byte[]> reply :
                receivers.stream().map(host -> send(host, step, "", 0)).toList()) {
            try {
                SnapshotDownloadStream.await(reply);
            } catch (IOException e) {
                // Ignore the error. If the host has failed, the next request for one of its groups reports that.
            }
        }
    }

    @Override
    public void close() {
        tell(used, ConsistentBackupRequest.Step.CLOSE);
    }
}
