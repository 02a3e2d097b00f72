package dev.coracle;

import dev.coracle.effects.EffectsControl;
import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.client.HostStatusClient;
import dev.coracle.internal.management.backup.DirectoryBackupTarget;
import dev.coracle.internal.management.client.BackupReceiver;
import dev.coracle.internal.management.client.ClientRequestRouteProvider;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.management.client.VersionRequirementClient;
import dev.coracle.internal.management.membership.RemoveMemberTask;
import dev.coracle.internal.management.membership.TransferLeadershipTask;
import dev.coracle.internal.requests.effects.OutboxAdminClient;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.rpc.ClusterIdentity;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An administrative client for a running cluster, for use in a process that is not a member. It works with any
 * application. Like a {@link RaftClient}, it finds the leader automatically and never switches to a different cluster.
 * This class is thread-safe.
 *
 * <p>Each returned future completes within {@link Builder#requestTimeout}, and at the latest when the client is closed.
 * Two methods can take longer: {@link #snapshot} may take up to an hour, and {@link #verify} has its own timeout.
 * Callbacks never run on network threads.
 *
 * <p>At most 1,024 requests may be in flight at a time, counting member list, status, snapshot, verification and backup
 * requests. Further requests fail immediately.
 */
public final class ClusterClient implements AutoCloseable {
    private static final long MAX_PENDING_BYTES = 1 << 20;

    /** A builder for a {@link ClusterClient}. Only the addresses are required. */
    public static final class Builder {
        private final List<String> addresses = new ArrayList<>();
        private String clusterName = "";
        private @Nullable TlsCredentials credentials;
        private @Nullable Executor callbackExecutor;
        private Duration requestTimeout = Duration.ofSeconds(10);

        private Builder() {}

        /**
         * Adds the {@code host:port} addresses of cluster members. One reachable member is enough, because the client
         * discovers the others from it.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder addresses(String... values) {
            return addresses(List.of(values));
        }

        /**
         * Adds a list of {@code host:port} addresses of cluster members. One reachable member is enough, because the
         * client discovers the others from it.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder addresses(List<String> values) {
            values.forEach(value -> AddressValidator.require("address", value, 1));
            addresses.addAll(values);
            return this;
        }

        /**
         * Restricts the client to a cluster with the given {@link RaftBuilder#clusterName}. By default, the client uses
         * the first cluster that responds.
         *
         * @throws IllegalArgumentException if the name is blank
         */
        public Builder clusterName(String value) {
            clusterName = ClusterIdentity.requireName(value);
            return this;
        }

        /**
         * Sets the TLS credentials for connections to the members. They are required if the members use
         * {@link RaftBuilder#tls}.
         */
        public Builder tls(TlsCredentials value) {
            credentials = Objects.requireNonNull(value, "tls");
            return this;
        }

        /**
         * Enables mutual TLS with the file that all members and clients share, as written by {@code coracle tls init}. The
         * file is reloaded when it changes.
         *
         * @throws IllegalArgumentException if the file cannot be loaded
         */
        public Builder tlsFile(Path file) {
            return tls(TlsFiles.shared(file).channel());
        }

        /**
         * Sets the timeout for requests, excluding the time to take and transfer a snapshot. Must be positive. The
         * default is 10 seconds.
         */
        public Builder requestTimeout(Duration value) {
            if (value.compareTo(Duration.ZERO) <= 0) {
                throw new IllegalArgumentException("requestTimeout: " + value + " must be greater than 0");
            }
            requestTimeout = value;
            return this;
        }

        /**
         * Sets the executor that runs the callbacks of returned futures. By default, callbacks run on Coracle's own
         * threads.
         *
         * @see RaftBuilder#callbackExecutor
         */
        public Builder callbackExecutor(Executor value) {
            callbackExecutor = Objects.requireNonNull(value, "callbackExecutor");
            return this;
        }

        /**
         * Creates the client. It does not contact any member until the first request.
         *
         * @throws IllegalArgumentException if no address was set
         */
        public ClusterClient open() {
            return open(World.real());
        }

        ClusterClient open(World world) {
            if (addresses.isEmpty()) {
                throw new IllegalArgumentException("addresses: there must be at least one");
            }
            return new ClusterClient(this, world);
        }
    }

    private final ClientRequestRouteProvider origin;
    private final PendingRequestTracker requests;
    private final MemberAdminClient calls;
    private final boolean usesTls;

    private ClusterClient(Builder builder, World world) {
        usesTls = builder.credentials != null;
        Caller caller = world.networks().caller(builder.credentials);
        World.Worker worker = world.threads().worker("coracle-operator");
        origin = new ClientRequestRouteProvider(
                new ClientRequestRouteProvider.Options(
                        builder.addresses,
                        builder.clusterName,
                        /* repeatsLostQueries= */ true,
                        builder.callbackExecutor),
                world,
                caller,
                worker);
        requests = new PendingRequestTracker(origin, MAX_PENDING_BYTES, builder.requestTimeout);
        calls = new MemberAdminClient(origin.cluster(), caller, worker, origin, builder.requestTimeout);
    }

    /** Returns a new builder for a cluster client. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Creates a client for a cluster that does not use TLS.
     *
     * @param addresses the {@code host:port} addresses of one or more members, which are tried in order until one
     *     responds
     * @throws IllegalArgumentException if the list is empty or an address is invalid
     */
    public static ClusterClient open(List<String> addresses) {
        return builder().addresses(addresses).open();
    }

    /**
     * Creates a client that connects to a cluster over TLS with the given credentials.
     *
     * @param addresses the {@code host:port} addresses of one or more members, which are tried in order until one
     *     responds
     * @throws IllegalArgumentException if the list is empty or an address is invalid
     */
    public static ClusterClient open(List<String> addresses, TlsCredentials credentials) {
        return builder().addresses(addresses).tls(credentials).open();
    }

    /**
     * Writes a backup of the cluster to a stream, in the format of {@link Raft#backup}, and blocks until it is
     * complete.
     *
     * <p>The members are tried in order until one can provide a backup. This method waits up to an hour for that member
     * to take a snapshot, and up to a minute for each MiB of data. If a member stops or hangs after it has received the
     * request, the backup fails without trying another member.
     *
     * @param out the stream to write to, which is not closed
     * @throws IOException if writing to the stream fails, or if no member provides a backup
     */
    public void backup(OutputStream out) throws IOException {
        BackupReceiver.receive(calls, out);
    }

    /**
     * Writes a backup of the cluster to a new file that only its owner can read. The file appears only when it is
     * complete and durable. See {@link #backup(OutputStream)}.
     *
     * @throws IOException if the file exists or cannot be written, or if no member provides a backup
     */
    public void backup(Path file) throws IOException {
        if (Files.exists(file)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        String name = String.valueOf(file.getFileName());
        // A fixed temporary name could belong to a file of the user.
        Path scratch = Files.createTempDirectory(directory, "coracle-backup-");
        try {
            new DirectoryBackupTarget(directory, () -> -1, 0).store(name, scratch.resolve(name), this::backup);
        } finally {
            Files.deleteIfExists(scratch);
        }
    }

    /**
     * Asks the members when the last scheduled or manual backup of the whole cluster was completed.
     *
     * @return a future that completes with the latest time that a responding member reports, if there is any. It fails
     *     if no member responds, or if the client's certificate lacks the required role
     */
    public CompletableFuture<Optional<Instant>> lastBackup() {
        return calls.lastBackup();
    }

    /**
     * Lists the cluster's members, preferably as reported by a member that knows the leader.
     *
     * @return a future that completes with the members, or fails with an {@link IOException} if no member responds
     */
    public CompletableFuture<List<Member>> members() {
        return calls.members();
    }

    /**
     * Collects a status report from every member. If a member does not respond, its report contains only the reason for
     * the failure.
     *
     * @return a future that completes with the reports sorted by member ID, or fails with an {@link IOException} if no
     *     member responds
     */
    public CompletableFuture<List<MemberReport>> status() {
        return calls.status();
    }

    /**
     * Checks whether the given member or host can be stopped now without losing a majority.
     *
     * @return a future that completes with the verdict, or fails with an {@link IOException} if no member responds
     * @see Raft#canStop
     * @see RaftHost#canStop
     */
    public CompletableFuture<StopCheck> canStop(long id) {
        return new HostStatusClient(calls).canStop(id);
    }

    /**
     * Returns the kind of application that the cluster runs, as reported in the last response to {@link #members} or
     * {@link #status}. The result is empty before the first response. This method sends no request.
     */
    public Optional<ClusterKind> kind() {
        return Optional.of(origin.cluster().kind())
                .filter(kind -> !kind.isEmpty())
                .map(ClusterKind::new);
    }

    /**
     * Checks that all members have the same state, as described for {@link Raft#verify}.
     *
     * @return a future that completes with the result of the comparison, or fails with an {@link IOException} if no
     *     member responds
     */
    public CompletableFuture<Verification> verify(Duration timeout) {
        return calls.verify(requests, timeout);
    }

    /**
     * Sets a new minimum for the versions that may run in the cluster. The minimum can apply to Coracle's data format
     * version (format level), to the application version, or to both. <b>Afterward, members with older versions cannot
     * start.</b> The request is safe to retry.
     *
     * @param level the format level to require, or 0 to leave it unchanged
     * @param applicationVersion the application version to require, or 0 to leave it unchanged
     * @return a future that completes when the requirement is in effect, or fails with a {@link RaftException} if any
     *     member is unreachable or runs an older version
     * @throws IllegalArgumentException if the level is unknown, or both arguments are 0
     * @see EntryInfo#requiredApplicationVersion
     */
    public CompletableFuture<@Nullable Void> require(int level, int applicationVersion) {
        return new VersionRequirementClient(requests, calls, usesTls).require(level, applicationVersion);
    }

    /**
     * Returns the administrative operations for the cluster's pending events and timers. For a Raft group on a
     * {@code RaftHost}, use {@link HostClient#effects} instead.
     */
    public EffectsControl effects() {
        return OutboxAdminClient.of(requests, null);
    }

    /**
     * Promotes, demotes and removes members, as described for {@link Raft#change}.
     *
     * @return a future that completes when the membership change has been applied
     */
    public CompletableFuture<@Nullable Void> change(MemberChanges changes) {
        return requests.sendVoid(changes.task());
    }

    /**
     * Removes a member from the cluster, as described for {@link Raft#remove}. If the member is the leader, it
     * transfers its leadership first.
     *
     * <p>To remove a host that runs many groups, prefer {@link HostClient#remove}, which has a longer timeout than
     * {@link Builder#requestTimeout}.
     *
     * @return a future that completes when the member has been removed
     */
    public CompletableFuture<@Nullable Void> remove(long id) {
        return requests.sendVoid(new RemoveMemberTask(id));
    }

    /**
     * Transfers leadership to the voter with the given ID, which then leads until the next election, whatever its priority.
     *
     * @return a future that completes when that voter is the leader
     */
    public CompletableFuture<@Nullable Void> transferLeadership(long id) {
        return requests.sendVoid(new TransferLeadershipTask(id));
    }

    /**
     * Makes the given member take a snapshot, as described for {@link Raft#snapshot}.
     *
     * @return a future that completes with the last log index that the snapshot covers, or fails if the member is
     *     unresponsive for {@link Builder#requestTimeout}
     */
    public CompletableFuture<Long> snapshot(Member member) {
        return calls.snapshot(member);
    }

    /** Closes this client. Requests that are in flight fail, and may or may not have taken effect. */
    @Override
    public void close() {
        calls.close();
        origin.close();
    }
}
