package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.ApplicationState;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.UnusedSettingsDetector;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.GroupDeclarations;
import dev.coracle.internal.hosts.RunningHost;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.transport.tcp.TlsCredentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Configures and starts a {@link RaftHost}: the groups that it runs, and the settings that they share. Only
 * {@link #raftAddress} and {@link #dataDirectory} are required. Hosts bootstrap, join and leave a cluster in the same
 * way as the members of a {@link RaftBuilder}.
 */
public final class RaftHostBuilder {
    private final MemberConfiguration<GroupCatalogueCommand, String, GroupCatalogue> settings =
            new MemberConfiguration<>(GroupCatalogueCommand.CODEC, GroupCatalogue.RESULTS);
    private final RaftBuilder<?, ?, ?> root = new RaftBuilder<>(settings);
    private GroupDeclarations declarations = GroupDeclarations.NONE;
    private boolean hasHeartbeatTicks;

    RaftHostBuilder() {
        settings.kind = ApplicationKindCompatibility.HOST;
        settings.dialect = Dialect.NATIVE;
        settings.commandVersion = GroupCatalogueCommand::applicationVersion;
    }

    /**
     * Declares a group for this host to run. The group has a replica on every host, unless its type sets
     * {@link GroupType#replicas}.
     *
     * <p>More groups can be declared at a later start, including in a rolling restart. A host runs every group of the
     * cluster whose type it knows. If it does not know a group's type, it reports its replica as stopped and keeps the
     * replica's files. A group of a new type therefore becomes available once a majority of the hosts have declared
     * that type.
     *
     * @param name 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit
     * @throws IllegalArgumentException if the name is invalid or already in use, or the host would have more than 256
     *     groups
     */
    public RaftHostBuilder group(String name, GroupType<?, ?, ?> type) {
        declarations = declarations.withGroup(name, type.settings());
        return this;
    }

    /**
     * Declares a set of shards: the groups {@code name/0} to {@code name/(count - 1)}. {@link Shards} maps each key to
     * one of these groups. Each shard behaves like a group declared with {@link #group}.
     *
     * @param count the number of shards, at least 1. The cluster records it, and a later start with a different number
     *     fails
     */
    public RaftHostBuilder shards(String name, GroupType<?, ?, ?> type, int count) {
        declarations = declarations.withShards(name, type.settings(), count);
        return this;
    }

    /**
     * Registers a type for groups that are {@linkplain RaftHost#create created} at run time.
     *
     * <p>To detect errors early, the host calls the type's state machine factory and listener factories once at
     * startup, and discards the results. In those calls, it passes the type's name as the group name.
     */
    public RaftHostBuilder type(GroupType<?, ?, ?> type) {
        declarations = declarations.withType(type.settings());
        return this;
    }

    /**
     * Sets this host's failure domain, such as an availability zone or a rack. If a group's type sets
     * {@link GroupType#replicas}, its replicas are spread across the zones. Given enough zones, the group then survives
     * the loss of any one zone. By default, each host is its own zone.
     *
     * @param value 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit
     */
    public RaftHostBuilder zone(String value) {
        settings.zone = GroupNames.require("zone", value);
        return this;
    }

    /**
     * Sets the preferred {@link #zone} for group leaders. The preference applies only to groups whose type sets
     * {@link GroupType#replicas}, and takes effect once all hosts are configured with the same value. By default,
     * leaders are spread across all hosts.
     */
    public RaftHostBuilder leaderZone(String value) {
        settings.leaderZone = GroupNames.require("leaderZone", value);
        return this;
    }

    /**
     * Sets the names by which error messages refer to this builder's settings, such as your program's command line
     * options. The function maps a builder method's name to the name to show. See {@link RaftBuilder#settingNames}.
     */
    public RaftHostBuilder settingNames(UnaryOperator<String> value) {
        root.settingNames(value);
        return this;
    }

    /**
     * Sets the {@code host:port} address on which this host listens for all groups. See
     * {@link RaftBuilder#raftAddress}.
     */
    public RaftHostBuilder raftAddress(String value) {
        root.raftAddress(value);
        return this;
    }

    /**
     * Sets the address at which other hosts reach this host, if it differs from the listen address. See
     * {@link RaftBuilder#advertiseAddress}.
     */
    public RaftHostBuilder advertiseAddress(String value) {
        root.advertiseAddress(value);
        return this;
    }

    /**
     * Sets the directory in which this host stores its identity and the data of all groups. See
     * {@link RaftBuilder#dataDirectory}.
     */
    public RaftHostBuilder dataDirectory(Path value) {
        root.dataDirectory(value);
        return this;
    }

    RaftHostBuilder temporaryDirectory(Path value) {
        settings.hasTemporaryDirectory = true;
        return dataDirectory(value);
    }

    /**
     * Bootstraps a new cluster if the data directory is empty and the advertised address is on loopback. This is the
     * default start mode. See {@link RaftBuilder#bootstrap}.
     */
    public RaftHostBuilder bootstrap() {
        root.bootstrap();
        return this;
    }

    /**
     * Joins the cluster of the hosts at the given addresses if the data directory is empty. The new host then receives
     * its share of the replicas. See {@link RaftBuilder#join}.
     */
    public RaftHostBuilder join(String... hostAddresses) {
        root.join(hostAddresses);
        return this;
    }

    /**
     * Makes this host replace a permanently lost host, in all groups, when it {@linkplain #join joins} the cluster. See
     * {@link RaftBuilder#replaces}.
     */
    public RaftHostBuilder replaces(long hostId) {
        root.replaces(hostId);
        return this;
    }

    /**
     * Lets the cluster permanently remove a host that has been unreachable for the given time, and rebuild its replicas
     * on the other hosts. A removal waits while any group lacks a live majority or is getting a new replica, and while
     * {@linkplain HostClient#pauseMoves moves are paused}. See {@link RaftBuilder#removeLostAfter}.
     */
    public RaftHostBuilder removeLostAfter(Duration duration, int minimumMembers) {
        root.removeLostAfter(duration, minimumMembers);
        return this;
    }

    /** Sets how long upgraded hosts can roll back to the previous release of Coracle. See {@link RaftBuilder#rollbackWindow}. */
    public RaftHostBuilder rollbackWindow(Duration window) {
        root.rollbackWindow(window);
        return this;
    }

    /** Publishes a fact about this host, which all its replicas share. See {@link RaftBuilder#attribute}. */
    public RaftHostBuilder attribute(String name, String value) {
        root.attribute(name, value);
        return this;
    }

    void claimLevel(int level) {
        root.claimLevel(level);
    }

    /**
     * Bootstraps a new cluster from a static list of initial hosts, if the data directory is empty. Host IDs must be
     * below 2^32. See {@link RaftBuilder#members}.
     */
    public RaftHostBuilder members(List<Member> hosts) {
        root.members(hosts);
        return this;
    }

    /**
     * Sets the addresses of the cluster's initial hosts (founders), and lets this host decide automatically whether to
     * bootstrap or join. All hosts can use the same setting at every start. See {@link RaftBuilder#founders}.
     */
    public RaftHostBuilder founders(String... addresses) {
        root.founders(addresses);
        return this;
    }

    /**
     * Sets this host's ID, which selects its entry in the {@link #members} list. This setting is needed only if the
     * entry cannot be found by this host's address. See {@link RaftBuilder#id}.
     */
    public RaftHostBuilder id(long value) {
        root.id(value);
        return this;
    }

    /** Sets the cluster's name, which must be the same on all hosts. See {@link RaftBuilder#clusterName}. */
    public RaftHostBuilder clusterName(String value) {
        root.clusterName(value);
        return this;
    }

    /**
     * Sets whether the start fails if the data directory is empty, for example because a volume was not mounted. See
     * {@link RaftBuilder#requireData}.
     */
    public RaftHostBuilder requireData(boolean value) {
        root.requireData(value);
        return this;
    }

    /**
     * Lets this host start although the cluster with the given ID claims it. Normally, a host that bootstrapped its own
     * cluster refuses to start if another cluster with the same name lists a member at this address. See
     * {@link RaftBuilder#ignoreCluster}.
     */
    public RaftHostBuilder ignoreCluster(String clusterId) {
        root.ignoreCluster(clusterId);
        return this;
    }

    /** Sets the timeout for requests that do not specify their own. See {@link RaftBuilder#requestTimeout}. */
    public RaftHostBuilder requestTimeout(Duration value) {
        root.requestTimeout(value);
        return this;
    }

    /**
     * Sets the duration of a tick, the time unit for election timeouts and heartbeats in all groups. See
     * {@link RaftBuilder#tickInterval}.
     */
    public RaftHostBuilder tickInterval(Duration value) {
        root.tickInterval(value);
        return this;
    }

    /**
     * Sets the election timeout: the number of ticks that a follower waits to hear from the leader. See
     * {@link RaftBuilder#electionTicks}.
     */
    public RaftHostBuilder electionTicks(int value) {
        root.electionTicks(value);
        return this;
    }

    /**
     * Sets the number of ticks between a leader's heartbeats. Heartbeats are most of an idle host's work, so the
     * default is 2, or 1 if {@link #electionTicks} is less than 10. See {@link RaftBuilder#heartbeatTicks}.
     */
    public RaftHostBuilder heartbeatTicks(int value) {
        root.heartbeatTicks(value);
        hasHeartbeatTicks = true;
        return this;
    }

    /**
     * Sets the version number of the application. The cluster has a single minimum application version, which all
     * groups share. See {@link RaftBuilder#applicationVersion}.
     */
    public RaftHostBuilder applicationVersion(int value) {
        root.applicationVersion(value);
        return this;
    }

    /**
     * Sets the maximum number of concurrent snapshot transfers across all groups. See
     * {@link RaftBuilder#maxSnapshotTransfers}.
     */
    public RaftHostBuilder maxSnapshotTransfers(int value) {
        root.maxSnapshotTransfers(value);
        return this;
    }

    /**
     * Sets the bandwidth limit for snapshot transfers across all groups, in bytes per second. See
     * {@link RaftBuilder#snapshotBytesPerSecond}.
     */
    public RaftHostBuilder snapshotBytesPerSecond(long value) {
        root.snapshotBytesPerSecond(value);
        return this;
    }

    /**
     * Sets the size of each segment file of the shared write-ahead log, in bytes. See {@link RaftBuilder#segmentBytes}.
     */
    public RaftHostBuilder segmentBytes(int value) {
        root.segmentBytes(value);
        return this;
    }

    /**
     * Enables scheduled backups of the whole cluster at this interval, from one second to 365 days. The default, zero,
     * disables them. Also set {@link #backupDirectory} or {@link #backupTarget}, with the same values on all hosts.
     */
    public RaftHostBuilder backupEvery(Duration value) {
        root.backupEvery(value);
        return this;
    }

    /**
     * Sets the directory for {@linkplain #backupEvery scheduled backups}. The directory must exist, and should be on
     * storage that all hosts share.
     */
    public RaftHostBuilder backupDirectory(Path value) {
        root.backupDirectory(value);
        return this;
    }

    /**
     * Stores {@linkplain #backupEvery scheduled backups} in the given target, such as an object store, instead of the
     * {@link #backupDirectory}.
     */
    public RaftHostBuilder backupTarget(BackupTarget value) {
        root.backupTarget(value);
        return this;
    }

    /**
     * Sets how many {@linkplain #backupEvery scheduled backups} to keep. The default is 7. Older backups are deleted only
     * after a new one has been stored, and only if this cluster's schedule wrote them.
     */
    public RaftHostBuilder backupKeep(int value) {
        root.backupKeep(value);
        return this;
    }

    /**
     * Sets the maximum total size of in-flight requests across all groups, in bytes. A single group may use a quarter
     * of it. See {@link RaftBuilder#maxPendingBytes}.
     */
    public RaftHostBuilder maxPendingBytes(long value) {
        root.maxPendingBytes(value);
        return this;
    }

    /**
     * Sets whether this host's clients retry a query on the next leader if the first leader fails before it responds.
     * The default is true. See {@link RaftClient.Builder#repeatLostQueries}.
     */
    public RaftHostBuilder repeatLostQueries(boolean value) {
        root.repeatLostQueries(value);
        return this;
    }

    /**
     * Skips a log entry whose command crashes a state machine (a poison command). The argument has the form
     * {@code CLUSTER:INDEX}, where {@code CLUSTER} is the cluster ID of the affected group. See
     * {@link RaftBuilder#skipEntry}.
     */
    public RaftHostBuilder skipEntry(String entry) {
        root.skipEntry(entry);
        return this;
    }

    /**
     * Registers the publisher for a topic's events, for all groups that this host leads. Up to eight groups call the
     * publisher concurrently. See {@link RaftBuilder#publisher}.
     */
    public <T> RaftHostBuilder publisher(Topic<T> topic, Publisher<T> publisher) {
        root.publisher(topic, publisher);
        return this;
    }

    <T> T attachment(Class<T> type, Supplier<T> factory) {
        Map<Class<?>, Object> all = new HashMap<>(settings.attachments);
        Object attachment = all.computeIfAbsent(type, absent -> factory.get());
        settings.attachments = Map.copyOf(all);
        return type.cast(attachment);
    }

    /**
     * Adds a listener that is notified of membership and leadership changes in the cluster of hosts, and of this host's
     * shutdown. See {@link RaftBuilder#listener}.
     */
    public RaftHostBuilder listener(RaftListener value) {
        root.listener(value);
        return this;
    }

    /** Sets whether the JVM may exit while this host is running. See {@link RaftBuilder#daemonThreads}. */
    public RaftHostBuilder daemonThreads(boolean value) {
        root.daemonThreads(value);
        return this;
    }

    /**
     * Sets whether the application counts as running when this host starts. The default is true. Pass false if the
     * application has more to initialize, and call {@link RaftHost#setApplicationRunning} when it has finished. Until
     * then, this host leads only if no host with a running application can.
     */
    public RaftHostBuilder applicationRunning(boolean value) {
        root.applicationRunning(value);
        return this;
    }

    /**
     * Sets the executor that runs the callbacks of futures for all groups. See {@link RaftBuilder#callbackExecutor}.
     */
    public RaftHostBuilder callbackExecutor(Executor value) {
        root.callbackExecutor(value);
        return this;
    }

    /**
     * Sets an observer for the disk operations of the shared log and the snapshots. See
     * {@link RaftBuilder#storageObserver}.
     */
    public RaftHostBuilder storageObserver(StorageObserver value) {
        root.storageObserver(value);
        return this;
    }

    /**
     * Sets an observer that is notified of each request made through this host's clients and replicas. See
     * {@link RaftBuilder#requestObserver(RequestObserver)}.
     */
    public RaftHostBuilder requestObserver(RequestObserver value) {
        root.requestObserver(value);
        return this;
    }

    /**
     * Allows this host to start although the records of its group types, or the classes of its entities, have changed
     * incompatibly. The argument is the schema ID from the error message. IDs passed to
     * {@link GroupType#acceptCodecShape} are accepted too. See {@link RaftBuilder#acceptCodecShape}.
     */
    public RaftHostBuilder acceptCodecShape(String shapeId) {
        root.acceptCodecShape(shapeId);
        return this;
    }

    /**
     * Sets how long idempotency keys (request keys) are retained in groups whose type does not set
     * {@link GroupType#keepKeys}. See {@link RaftBuilder#keepKeys}.
     */
    public RaftHostBuilder keepKeys(Duration value) {
        root.keepKeys(value);
        return this;
    }

    /**
     * Enables mutual TLS for all connections, with the given credentials. See
     * {@link RaftBuilder#tls(TlsCredentials, TlsCredentials)}.
     */
    public RaftHostBuilder tls(TlsCredentials server, TlsCredentials channel) {
        root.tls(server, channel);
        return this;
    }

    /**
     * Enables mutual TLS for all connections, using the given certificate files. See {@link RaftBuilder#tls(TlsFiles)}.
     */
    public RaftHostBuilder tls(TlsFiles files) {
        root.tls(files);
        return this;
    }

    /**
     * Enables mutual TLS with the file that all hosts and clients share, as written by {@code coracle tls init}. The
     * file is reloaded when it changes. It cannot be combined with {@code tls} or {@link #certificateRoles}.
     *
     * @throws IllegalArgumentException if the file cannot be loaded
     */
    public RaftHostBuilder tlsFile(Path file) {
        root.tlsFile(file);
        return this;
    }

    /**
     * Sets whether TLS peers are authorized by the role in their certificate. See {@link RaftBuilder#certificateRoles}.
     */
    public RaftHostBuilder certificateRoles(boolean value) {
        root.certificateRoles(value);
        return this;
    }

    /** Sets whether the host may listen beyond loopback without mutual TLS. See {@link RaftBuilder#insecure}. */
    public RaftHostBuilder insecure(boolean value) {
        root.insecure(value);
        return this;
    }

    /**
     * Starts the host and the replicas in its data directory. This method blocks as described for
     * {@link RaftBuilder#start()}.
     *
     * <p>Newly declared groups are created as soon as a majority of the hosts is running. Until then, requests to those
     * groups wait, up to their timeout. If a replica cannot start, the host starts anyway and reports the problem in
     * {@link RaftHost#status}.
     *
     * @return the running host
     * @throws IllegalArgumentException if a setting is invalid; the message names the setting, its value and the
     *     constraint
     * @throws StartException if the host cannot start or is not allowed to, for example because a group's declaration
     *     contradicts what the cluster has recorded about the group
     * @throws StorageException if disk I/O fails or the shared log is damaged
     */
    public RaftHost start() throws StartException, StorageException {
        return start(World.real());
    }

    RaftHost start(World world) throws StartException, StorageException {
        MemberConfiguration<GroupCatalogueCommand, String, GroupCatalogue> checked = settings.copy();
        checked.setMachine(new GroupCatalogue());
        checked.application = new ApplicationState(checked.applicationRunning);
        if (!hasHeartbeatTicks && checked.electionTicks >= 10) {
            checked.heartbeatTicks = 2;
        }
        check(checked);
        UnusedSettingsDetector unused = new UnusedSettingsDetector(checked);
        RunningHost host = RunningHost.start(
                checked,
                declarations,
                (type, group) -> unused.note(newReplica(type, group, checked, world)),
                RaftHost::startService,
                world);
        UnusedSettingsDetector.log(unused.ofHost());
        RaftHost started = new RaftHost(host, RaftBuilder.running(host.root(), world), declarations, world);
        started.startBackupSchedule();
        return started;
    }

    private static void check(MemberConfiguration<?, ?, ?> host) {
        if (host.dataDirectory == null) {
            throw new IllegalArgumentException(
                    host.name("dataDirectory") + ": is missing; a host keeps its groups there");
        }
        host.check();
        requireHostId(host, "id", host.id);
        if (host.mode instanceof MemberConfiguration.Mode.Listed listed) {
            for (Member member : listed.members()) {
                requireHostId(host, "members", member.id());
            }
        }
    }

    private static void requireHostId(MemberConfiguration<?, ?, ?> host, String setting, long id) {
        host.require(
                id == MemberIds.hostOf(id),
                setting,
                "the id " + Long.toUnsignedString(id),
                "must be at most " + MemberIds.MAX_HOST_ID + " on a host");
    }

    private static MemberConfiguration<?, ?, ?> newReplica(
            GroupTypeSettings<?, ?, ?> type, String group, MemberConfiguration<?, ?, ?> host, World world) {
        MemberConfiguration<?, ?, ?> replica = type.newReplica(group, host, world);
        if (replica.stateCodec == null) {
            replica.stateCodec = RaftBuilder.stateCodecOf(replica.machine);
        }
        if (host.acceptCodecShape != null) {
            String own = replica.acceptCodecShape;
            replica.acceptCodecShape = host.acceptCodecShape + (own == null ? "" : "," + own);
        }
        return replica;
    }
}
