package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.StartException;
import dev.coracle.StoreRevisions;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.backup.RestoredGroupLogWriter;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Found;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupRestorePlan;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.PostRestoreRevisionEntryBuilder;
import dev.coracle.internal.management.backup.ReleasePolicy;
import dev.coracle.internal.management.backup.RestoredLogSummary;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.version.RaiseMinimumVersionTask;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.EntryId;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The client side of restoring groups from a backup into a running cluster. See {@link RestoreStep} for the protocol.
 * Blocks the calling thread, and can be used only once.
 */
public final class OnlineRestoreClient {
    /**
     * The interval at which the client asks the hosts to keep the data uploaded so far. Hosts discard uploaded data
     * after five such intervals without a request.
     */
    private static final long RENEWAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final int SKIP_BYTES = 64 << 10;

    private final MemberAdminClient calls;
    private final PendingRequestTracker root;
    private final World world;
    private final MembersReply hosts;

    /**
     * The logs that this restore has started to upload, by host. Each log is identified by its replica's storage key.
     */
    private final Map<Long, List<Long>> keys = new TreeMap<>();

    private final List<LastEvent> lastEvents = new ArrayList<>();
    private final RestoredGroupFirstTermSelector terms;
    private final OldReplicaShutdownWaiter replaced;
    private long renewedNanos;
    private Set<String> acceptedShapes = Set.of();

    /** Prepares a restore by fetching the list of hosts. */
    public OnlineRestoreClient(MemberAdminClient calls, PendingRequestTracker root, World world) throws IOException {
        this.calls = calls;
        this.root = root;
        this.world = world;
        hosts = await(calls.run(calls.timeout(), calls::find));
        terms = new RestoredGroupFirstTermSelector(calls, hosts, world);
        replaced = new OldReplicaShutdownWaiter(calls, hosts);
        renewedNanos = world.clock().nanoTime();
    }

    /** Lets the hosts accept the changes with the given IDs between a backup's records and their own. */
    public void acceptShapes(Set<String> ids) {
        acceptedShapes = ids;
    }

    /** Returns the declaration of an existing group. For a shard, returns the declaration of its shard set. */
    public GroupDeclaration declarationOf(String group) throws IOException {
        GroupLocations.Location found = replaced.locate(List.of(group)).stream()
                .findFirst()
                .orElseThrow(() -> new IOException("there is no group \"" + group
                        + "\"; the name of a shard ends with its number, as in carts/0"));
        return new GroupDeclaration(
                GroupNames.setOf(group), found.shards(), found.metadata().traits(), 0);
    }

    /**
     * Restores the groups named in a request.
     *
     * @param backups the concatenated backups of the groups
     * @param wanted for each backup in the stream, whether to restore it or skip it
     */
    public void run(
            RestoreStep.Request request,
            InputStream backups,
            List<Boolean> wanted,
            ReleasePolicy release,
            StoreRevisions revisions,
            Consumer<LastEvent> listener)
            throws IOException {
        byte[] reply =
                call(RestoreStep.PLAN.to(0, request.write(new ByteWriter()).int64(leftNanos())));
        if (!(GroupCatalogueCommand.CODEC.decode(reply) instanceof Found plan)) {
            throw new IOException(hosts.address() + " has answered without a plan");
        }
        CompatibilityVersion required = CompatibilityVersion.NONE;
        try {
            PostRestoreRevisionEntryBuilder.requireStore(
                    revisions,
                    plan.declarations().stream()
                            .map(declaration -> declaration.traits().kind()));
            terms.ask();
            Iterator<GroupRestorePlan> foundings = plan.foundings().iterator();
            Iterator<Boolean> each = wanted.iterator();
            while (foundings.hasNext()) {
                if (each.next()) {
                    CompatibilityVersion needed =
                            send(new GroupBackupFormat.Reader(backups), foundings.next(), plan, release, revisions);
                    if (needed.level() > required.level()) {
                        requireNoRollbackBelow(needed.level());
                    }
                    required = required.max(needed);
                } else {
                    skip(backups);
                }
            }
            requireEnd(backups, each);
            if (required.level() > CompatibilityVersion.PLACEMENT.level()) {
                // The backup uses a newer data format (format level). Make the cluster require that level before the
                // groups are activated, because any host may later get a replica and must then be able to read the
                // data.
                await(root.sendVoid(RaiseMinimumVersionTask.ofOperator(required.level(), 0))
                        .thenApply(done -> true));
            }
            replaced.find(plan.foundings(), terms::hasAnswered);
            renew();
        } catch (IOException | StartException | StorageException e) {
            abort();
            throw new IOException(
                    "nothing was restored: "
                            + (e instanceof EOFException && e.getMessage() == null
                                    ? "the backup is truncated"
                                    : e.getMessage()),
                    e);
        }
        byte[] commit = GroupCatalogueCommand.CODEC.encode(
                new Found(plan.declarations(), plan.foundings(), required.application()));
        call(RestoreStep.COMMIT.to(0, new ByteWriter().bytes(commit).int64(leftNanos())));
        lastEvents.forEach(listener);
        replaced.awaitStops();
        for (GroupRestorePlan restorePlan : plan.foundings()) {
            try {
                call(OldReplicaShutdownWaiter.awaitRequest(restorePlan.host(), restorePlan));
            } catch (IOException e) {
                throw new IOException(
                        "the restore has taken effect, but \"" + restorePlan.group() + "\" does not run on "
                                + MemberIds.hostNameOf(restorePlan.host()) + ": " + e.getMessage(),
                        e);
            }
        }
    }

    /** Refuses a backup whose level would end the hosts' rollback window, because that cannot be undone. */
    private void requireNoRollbackBelow(int level) throws IOException {
        if (level <= CompatibilityVersion.LEVEL_10.level()) {
            return;
        }
        List<MemberReport> reports = await(calls.status());
        if (reports.stream().allMatch(report -> report.requiredLevel() < level)
                && reports.stream()
                        .anyMatch(report -> !report.rollbackRemaining().isZero())) {
            throw new IOException("the backup needs level " + level + ", which would end the hosts' rollback to the"
                    + " previous release. To end it, run `cluster require --level " + level + "`, and restore again");
        }
    }

    private void skip(InputStream backups) throws IOException, StorageException {
        GroupBackupFormat.Reader reader = new GroupBackupFormat.Reader(backups);
        InputStream data = reader.data();
        while (data.skip(SKIP_BYTES) > 0) {
            renewIfDue();
        }
        reader.readEntries(entry -> renewIfDue());
    }

    /**
     * Reads the rest of the stream after the last wanted group. This detects a truncated stream, and lets the writer of
     * a pipe finish.
     */
    private void requireEnd(InputStream backups, Iterator<Boolean> unwanted) throws EOFException, StorageException {
        try {
            for (; unwanted.hasNext(); unwanted.next()) {
                skip(backups);
            }
        } catch (EOFException e) {
            throw e;
        } catch (IOException e) {
            // Ignore the error, which has two possible causes. Either a skipped group is corrupt, which does not affect
            // the restored groups, or a request to keep the uploaded data from expiring has failed, and will be
            // retried.
        }
    }

    /**
     * Uploads one group's snapshot and log to the host that will run it. Returns the minimum version that is needed to
     * read the uploaded data.
     */
    private CompatibilityVersion send(
            GroupBackupFormat.Reader reader,
            GroupRestorePlan restorePlan,
            Found plan,
            ReleasePolicy release,
            StoreRevisions revisions)
            throws IOException, StartException, StorageException {
        ImmutableGroupProperties traits = plan.declarations().stream()
                .filter(declared -> declared.name().equals(GroupNames.setOf(restorePlan.group())))
                .findFirst()
                .orElseThrow()
                .traits();
        RestoreLogUploader sender = new RestoreLogUploader(restorePlan, request -> {
            renewIfDue();
            call(request);
            List<Long> begun = keys.computeIfAbsent(restorePlan.host(), host -> new ArrayList<>());
            if (!begun.contains(restorePlan.seed().key())) {
                begun.add(restorePlan.seed().key());
            }
        });
        PostRestoreRevisionEntryBuilder small = PostRestoreRevisionEntryBuilder.ifWanted(revisions, traits.kind());
        RestoredGroupLogWriter group = new RestoredGroupLogWriter(
                restorePlan.memberId(), small == null ? sender : small.beforeEntries(sender));
        RestoredLogSummary restored =
                group.fill(reader, restorePlan.group(), traits, small == null ? sender : small.beforeSnapshot(sender));
        if (restored.required().level() > CompatibilityVersion.LEVEL) {
            throw new IOException(
                    "\"" + restorePlan.group() + "\" needs " + restored.required() + ": use a newer Coracle");
        }

        EntryId last = group.found(
                restored.last(),
                Math.max(terms.above(restorePlan), reader.head().timeMillis()),
                Bytes.EMPTY,
                CompatibilityVersion.ofHosts(traits.onDisk()));
        if (small != null) {
            if (restored.last().index() == 0) {
                sender.accept(small.placeholderAfter(last));
                last = new EntryId(last.term(), last.index() + 1);
            }
            sender.accept(small.entryAfter(last, restorePlan.clusterId(), world.timeMillis()));
        } else {
            group.release(release, restored, restorePlan.group(), last, restorePlan.clusterId());
        }
        sender.end();
        sendSchema(restorePlan, traits.type(), reader.head().schema());
        restored.lastEventOf(
                        restorePlan.group(),
                        plan.foundings().stream().map(GroupRestorePlan::group).toList())
                .ifPresent(lastEvents::add);
        return restored.required();
    }

    private void sendSchema(GroupRestorePlan plan, String type, WriterSchema schema) throws IOException {
        if (schema.hasCodecs()) {
            byte[] encoded = schema.withAccepted(acceptedShapes).encode();
            call(RestoreStep.SCHEMA.to(
                    plan.host(),
                    new ByteWriter().int64(plan.seed().key()).text(type).rest(encoded)));
        }
    }

    private void renewIfDue() throws IOException {
        if (world.clock().nanoTime() - renewedNanos >= RENEWAL_NANOS) {
            renew();
        }
    }

    private void renew() throws IOException {
        renewedNanos = world.clock().nanoTime();
        for (Map.Entry<Long, List<Long>> host : keys.entrySet()) {
            call(RestoreStep.RENEW.to(host.getKey(), new ByteWriter().ids(host.getValue())));
        }
    }

    private void abort() {
        keys.forEach((host, begun) -> {
            try {
                call(RestoreStep.ABORT.to(host, new ByteWriter().ids(begun)));
            } catch (IOException e) {
                // Ignore the error: the host discards the uploaded data automatically later.
            }
        });
    }

    private long leftNanos() {
        return RetryingRequest.forwardedTimeout(calls.timeout().toNanos());
    }

    /** Sends a request and waits for its response. A receiver of 0 selects the host that was contacted first. */
    private byte[] call(RestoreStep.Call request) throws IOException {
        long host = request.receiver();
        String address = host == 0
                ? hosts.address()
                : hosts.list().members().stream()
                        .filter(member -> member.id() == host)
                        .map(Member::address)
                        .findFirst()
                        .orElseThrow(
                                () -> new IOException(MemberIds.hostNameOf(host) + " has joined meanwhile; try again"));
        return await(calls.run(
                MemberAdminClient.SNAPSHOT_TIMEOUT,
                () -> MemberAdminClient.failingWithIoException(
                        calls.callWhileAlive(hosts.clusterId(), address, HostRpcs.RESTORE, request))));
    }

    private <T> T await(CompletableFuture<T> answer) throws IOException {
        try {
            world.threads().await(answer);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the thread was interrupted", e);
        }
        return SnapshotDownloadStream.await(answer);
    }
}
