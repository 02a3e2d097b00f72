package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.internal.hosts.backup.BackupGroupFilter;
import dev.coracle.internal.hosts.backup.BackupSourceClient;
import dev.coracle.internal.hosts.backup.ConsistentBackupRequest;
import dev.coracle.internal.hosts.backup.ConsistentBackupWriter;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Downloads one backup of hosted groups from the hosts. Blocks the calling thread. */
public final class HostBackupDownloader {
    private static final String UNCONFIRMED =
            "the backup's list of groups is unconfirmed, since the hosts have no majority: it lacks any"
                    + " group that only the unreachable hosts know";

    private final MemberAdminClient calls;
    private final GroupCatalogueState catalogue;

    /**
     * The address of each host by ID, as of the last read of the cluster's catalogue of groups. The host that supplied
     * the catalogue comes first.
     */
    private final Map<Long, String> addresses = new LinkedHashMap<>();

    private final long number;
    private final List<String> warnings = new ArrayList<>();

    /**
     * Whether this backup has used a list of groups that no majority of the hosts confirmed, and that may therefore be
     * stale.
     */
    private boolean unconfirmed;

    /**
     * Prepares a backup by fetching the list of hosts and groups.
     *
     * @param number a random number that identifies this backup
     */
    public HostBackupDownloader(MemberAdminClient calls, long number) throws IOException {
        this.number = number;
        this.calls = calls;
        catalogue = read();
    }

    private GroupCatalogueState read() throws IOException {
        Duration timeout = calls.timeout();
        MembersReply found = await("finding a host", calls.run(timeout, calls::find));
        addresses.clear();
        addresses.put(idOf(found), found.address());
        found.list().members().forEach(host -> addresses.putIfAbsent(host.id(), host.address()));
        if (unconfirmed || !found.knowsLeader()) {
            GroupCataloguePollResult known = GroupCataloguePollResult.ask(calls, found, addresses);
            GroupCatalogueState latest = known.latest();
            if (latest != null && (unconfirmed || !known.majorityRuns())) {
                return acceptUnconfirmed(latest);
            }
        }
        try {
            return readConfirmed(found);
        } catch (IOException e) {
            // No majority has confirmed the catalogue, perhaps because the hosts have lost their leader or are
            // partitioned. Fall back to each host's local copy.
            GroupCataloguePollResult known = GroupCataloguePollResult.ask(calls, found, addresses);
            GroupCatalogueState latest = known.latest();
            if (latest == null || (known.majorityRuns() && found.knowsLeader())) {
                throw e;
            }
            return acceptUnconfirmed(latest);
        }
    }

    private GroupCatalogueState acceptUnconfirmed(GroupCatalogueState latest) {
        unconfirmed = true;
        return latest;
    }

    /** Returns warnings about the backup that was written, one sentence per element. */
    public List<String> warnings() {
        return unconfirmed
                ? Stream.concat(Stream.of(UNCONFIRMED), warnings.stream()).toList()
                : List.of();
    }

    private GroupCatalogueState readConfirmed(MembersReply found) throws IOException {
        Duration timeout = calls.timeout();
        long leftNanos = RetryingRequest.forwardedTimeout(timeout.toNanos());
        return await(
                "reading the list of groups",
                calls.run(
                        timeout, () -> calls.call(found.clusterId(), found.address(), HostRpcs.CATALOGUE, leftNanos)));
    }

    /**
     * Returns the ID of the host that responded. Asks the host if its address is not in the member list, as happens
     * when the client connects through a tunnel.
     */
    private long idOf(MembersReply found) throws IOException {
        for (Member host : found.list().members()) {
            if (host.address().equals(found.address())) {
                return host.id();
            }
        }
        return await("asking a host for its id", new HostStatusClient(calls).hostStatus(found.address()))
                .id();
    }

    private <T> T await(String step, CompletableFuture<T> answer) throws IOException {
        try {
            return SnapshotDownloadStream.await(answer);
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + " (" + step + ", for which "
                            + calls.timeout().toMillis() + " ms are allowed)",
                    e);
        }
    }

    public void write(BackupGroupFilter selection, OutputStream out) throws IOException {
        try {
            new ConsistentBackupWriter(new Remote(), catalogue, selection, number).write(out);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
        if (selection.covers(catalogue) && !unconfirmed) {
            calls.recordBackup(addresses.values().iterator().next(), out);
        }
    }

    public void writeGroup(String group, OutputStream out) throws IOException {
        if (catalogue.group(group) == null) {
            throw new IOException(
                    "there is no group \"" + group + "\"; the name of a shard ends with its number, as in carts/0");
        }
        try {
            new ConsistentBackupWriter(new Remote(), catalogue, BackupGroupFilter.of(List.of(group)), number)
                    .writeGroup(out);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private final class Remote implements BackupSourceClient {
        /**
         * The result of the first contact with each host. It is cached, so that an unresponsive host costs only one
         * timeout.
         */
        private final Map<Long, CompletableFuture<MembersReply>> greetings = new HashMap<>();

        @Override
        public GroupCatalogueState readCatalogue() throws IOException {
            return read();
        }

        @Override
        public @Nullable Consumer<String> doubts() {
            return unconfirmed ? warnings::add : null;
        }

        @Override
        public List<Long> ids() {
            addresses.forEach((id, address) -> {
                if (!greetings.containsKey(id)) {
                    greetings.put(id, calls.ask(address));
                }
            });
            return List.copyOf(addresses.keySet());
        }

        @Override
        public CompletableFuture<byte[]> call(long host, ConsistentBackupRequest request) {
            MembersReply greeted;
            try {
                greeted = SnapshotDownloadStream.await(Objects.requireNonNull(greetings.get(host)));
            } catch (IOException e) {
                // The host is unresponsive. Return an empty response instead of failing the backup, because other hosts
                // may have replicas of the same groups.
                return CompletableFuture.completedFuture(new byte[0]);
            }
            return call(greeted, request);
        }

        private CompletableFuture<byte[]> call(MembersReply host, ConsistentBackupRequest request) {
            return calls.run(
                    MemberAdminClient.SNAPSHOT_TIMEOUT,
                    () -> calls.callWhileAlive(host.clusterId(), host.address(), HostRpcs.GROUP_CUT, request));
        }

        @Override
        public CompletableFuture<?> pause(long nanos) {
            return calls.pause(nanos);
        }
    }
}
