package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.hosts.Declarations;
import dev.coracle.internal.hosts.RunningHost;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.internal.settings.UnusedSettings;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;

/**
 * Collects the groups of a {@link RaftHost} and the settings that they share, and starts it. Only {@link #raftAddress} and {@link
 * #dataDirectory} have no default. Hosts found, join and leave their cluster by the rules for the members of a {@link
 * RaftBuilder}.
 */
public final class RaftHostBuilder {
    private final Settings<CatalogueCommand, String, Catalogue> settings =
            new Settings<>(CatalogueCommand.CODEC, Catalogue.RESULTS);
    private final RaftBuilder<?, ?, ?> root = new RaftBuilder<>(settings);
    private Declarations declarations = Declarations.NONE;
    private boolean hasHeartbeatTicks;

    RaftHostBuilder() {
        settings.kind = Kinds.HOST;
        settings.dialect = Dialect.NATIVE;
        settings.commandVersion = CatalogueCommand::applicationVersion;
    }

    /**
     * Declares a group, with a replica on every host unless its type has a number of {@link GroupType#replicas}. A later start may declare more groups, also on one host after the other.
     * Each host runs the recorded groups whose types it has. It reports its replicas of the others as stopped, and keeps their
     * files. So a group of a new type serves once a majority of the hosts have declared it.
     *
     * @param name 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit
     * @throws IllegalArgumentException if the name is invalid or taken, or the host would have more than 256 groups
     */
    public RaftHostBuilder group(String name, GroupType<?, ?, ?> type) {
        declarations = declarations.withGroup(name, type.settings());
        return this;
    }

    /**
     * Declares the groups {@code name/0} to {@code name/(count - 1)}, among which {@link Shards} chooses by key; otherwise as
     * {@link #group}.
     *
     * @param count at least 1; the cluster records it, and a start with another number fails
     */
    public RaftHostBuilder shards(String name, GroupType<?, ?, ?> type, int count) {
        declarations = declarations.withShards(name, type.settings(), count);
        return this;
    }

    /**
     * Registers a type for groups that are {@linkplain RaftHost#create created} at run time. The start asks it for one state machine
     * and its listeners, with the type's name as that of the group, and does not use them.
     */
    public RaftHostBuilder type(GroupType<?, ?, ?> type) {
        declarations = declarations.withType(type.settings());
        return this;
    }

    /**
     * The failure domain of this host, such as an availability zone or a rack. Groups with a number of {@link GroupType#replicas}
     * are spread so that they survive the loss of one zone, if there are enough zones. By default a host is a zone by itself.
     *
     * @param value 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit
     */
    public RaftHostBuilder zone(String value) {
        settings.zone = GroupNames.require("zone", value);
        return this;
    }

    /**
     * Lets replicas in a {@link #zone} lead the groups that have a number of {@link GroupType#replicas}, once all hosts name that
     * zone. By default the leaders spread over all hosts.
     */
    public RaftHostBuilder leaderZone(String value) {
        settings.leaderZone = GroupNames.require("leaderZone", value);
        return this;
    }

    /** How exceptions name the settings. See {@link RaftBuilder#settingNames}. */
    public RaftHostBuilder settingNames(UnaryOperator<String> value) {
        root.settingNames(value);
        return this;
    }

    /** The address to listen on, for all groups. See {@link RaftBuilder#raftAddress}. */
    public RaftHostBuilder raftAddress(String value) {
        root.raftAddress(value);
        return this;
    }

    /** The address that other hosts use. See {@link RaftBuilder#advertiseAddress}. */
    public RaftHostBuilder advertiseAddress(String value) {
        root.advertiseAddress(value);
        return this;
    }

    /** Where the host keeps its identity and the files of all groups. See {@link RaftBuilder#dataDirectory}. */
    public RaftHostBuilder dataDirectory(Path value) {
        root.dataDirectory(value);
        return this;
    }

    /** An empty directory founds a cluster, unless a companion has one. This is the default. See {@link RaftBuilder#bootstrap(String...)}. */
    public RaftHostBuilder bootstrap(String... companionAddresses) {
        root.bootstrap(companionAddresses);
        return this;
    }

    /** An empty directory joins the hosts at these addresses, and gets its share of the replicas. See {@link RaftBuilder#join}. */
    public RaftHostBuilder join(String... hostAddresses) {
        root.join(hostAddresses);
        return this;
    }

    /** With {@link #join}: takes the place of a lost host in all groups. See {@link RaftBuilder#replaces}. */
    public RaftHostBuilder replaces(long hostId) {
        root.replaces(hostId);
        return this;
    }

    /** An empty directory becomes one of these first hosts, whose ids are below 2^32. See {@link RaftBuilder#members}. */
    public RaftHostBuilder members(List<Member> hosts) {
        root.members(hosts);
        return this;
    }

    /** One setting for all hosts, whatever their directories hold. See {@link RaftBuilder#founders}. */
    public RaftHostBuilder founders(String... addresses) {
        root.founders(addresses);
        return this;
    }

    /** Which of {@link #members} this host is. See {@link RaftBuilder#id}. */
    public RaftHostBuilder id(long value) {
        root.id(value);
        return this;
    }

    /** The name of the cluster. See {@link RaftBuilder#clusterName}. */
    public RaftHostBuilder clusterName(String value) {
        root.clusterName(value);
        return this;
    }

    /** Whether an empty directory is refused. See {@link RaftBuilder#requireData}. */
    public RaftHostBuilder requireData(boolean value) {
        root.requireData(value);
        return this;
    }

    /** Releases a founder that another cluster has stopped. See {@link RaftBuilder#ignoreCluster}. */
    public RaftHostBuilder ignoreCluster(String clusterId) {
        root.ignoreCluster(clusterId);
        return this;
    }

    /** The default timeout of requests. See {@link RaftBuilder#requestTimeout}. */
    public RaftHostBuilder requestTimeout(Duration value) {
        root.requestTimeout(value);
        return this;
    }

    /** The length of a tick in all groups. See {@link RaftBuilder#tickInterval}. */
    public RaftHostBuilder tickInterval(Duration value) {
        root.tickInterval(value);
        return this;
    }

    /** How many ticks a follower waits for its leader. See {@link RaftBuilder#electionTicks}. */
    public RaftHostBuilder electionTicks(int value) {
        root.electionTicks(value);
        return this;
    }

    /**
     * How many ticks lie between two heartbeats. Heartbeats are most of an idle host's work, so the default is 2, or 1 if {@link
     * #electionTicks} is less than 10. See {@link RaftBuilder#heartbeatTicks}.
     */
    public RaftHostBuilder heartbeatTicks(int value) {
        root.heartbeatTicks(value);
        hasHeartbeatTicks = true;
        return this;
    }

    /** The application's version, which the cluster requires for all groups at once. See {@link RaftBuilder#applicationVersion}. */
    public RaftHostBuilder applicationVersion(int value) {
        root.applicationVersion(value);
        return this;
    }

    /** How many snapshots of all groups may travel at once. See {@link RaftBuilder#maxSnapshotTransfers}. */
    public RaftHostBuilder maxSnapshotTransfers(int value) {
        root.maxSnapshotTransfers(value);
        return this;
    }

    /** How fast the snapshots of all groups may travel. See {@link RaftBuilder#snapshotBytesPerSecond}. */
    public RaftHostBuilder snapshotBytesPerSecond(long value) {
        root.snapshotBytesPerSecond(value);
        return this;
    }

    /** The size of the files of the shared log. See {@link RaftBuilder#segmentBytes}. */
    public RaftHostBuilder segmentBytes(int value) {
        root.segmentBytes(value);
        return this;
    }

    /** How many bytes of requests may be pending in all groups, a quarter of them in one. See {@link RaftBuilder#maxPendingBytes}. */
    public RaftHostBuilder maxPendingBytes(long value) {
        root.maxPendingBytes(value);
        return this;
    }

    /** Whether this host's clients send a query to a second leader, as {@link RaftClient.Builder#repeatLostQueries}. Default true. */
    public RaftHostBuilder repeatLostQueries(boolean value) {
        root.repeatLostQueries(value);
        return this;
    }

    /** Skips a command that stops a state machine; the cluster id in the argument selects the group. See {@link RaftBuilder#skipEntry}. */
    public RaftHostBuilder skipEntry(String entry) {
        root.skipEntry(entry);
        return this;
    }

    /** Publishes a topic for all groups that this host leads, as {@link RaftBuilder#publisher}. Up to eight of them call it at once. */
    public <T> RaftHostBuilder publisher(Topic<T> topic, Publisher<T> publisher) {
        root.publisher(topic, publisher);
        return this;
    }

    /** Hears of the hosts, their leader and this host's end. See {@link RaftBuilder#listener}. */
    public RaftHostBuilder listener(RaftListener value) {
        root.listener(value);
        return this;
    }

    /** Whether the process may end while the host runs. See {@link RaftBuilder#daemonThreads}. */
    public RaftHostBuilder daemonThreads(boolean value) {
        root.daemonThreads(value);
        return this;
    }

    /** Where the callbacks of all groups' futures run. See {@link RaftBuilder#callbackExecutor}. */
    public RaftHostBuilder callbackExecutor(Executor value) {
        root.callbackExecutor(value);
        return this;
    }

    /** Hears what the shared log and the snapshots do on the disk. See {@link RaftBuilder#storageObserver}. */
    public RaftHostBuilder storageObserver(StorageObserver value) {
        root.storageObserver(value);
        return this;
    }

    /** Hears of the requests through this host's clients and replicas. See {@link RaftBuilder#requestObserver(RequestObserver)}. */
    public RaftHostBuilder requestObserver(RequestObserver value) {
        root.requestObserver(value);
        return this;
    }

    /** How long a key is kept in groups whose types have no {@link GroupType#keepKeys} of their own. See {@link RaftBuilder#keepKeys}. */
    public RaftHostBuilder keepKeys(Duration value) {
        root.keepKeys(value);
        return this;
    }

    /** Encrypts all connections. See {@link RaftBuilder#tls(ServerCredentials, ChannelCredentials)}. */
    public RaftHostBuilder tls(ServerCredentials server, ChannelCredentials channel) {
        root.tls(server, channel);
        return this;
    }

    /** Encrypts all connections, and has each host prove who it is. See {@link RaftBuilder#tls(TlsFiles)}. */
    public RaftHostBuilder tls(TlsFiles files) {
        root.tls(files);
        return this;
    }

    /** Whether others may do only what their certificates say. See {@link RaftBuilder#certificateRoles}. */
    public RaftHostBuilder certificateRoles(boolean value) {
        root.certificateRoles(value);
        return this;
    }

    /**
     * Starts the host, as {@link RaftBuilder#start()} starts a member, and the replicas that its directory has. New groups are
     * created as soon as a majority of the hosts runs; their requests wait for that until their deadlines. A replica that cannot
     * start does not fail the start: {@link RaftHost#status} reports it.
     *
     * @throws IllegalArgumentException if a value breaks a rule, naming the field, the value and the rule
     * @throws StartException if the host may not or cannot start, for example because a declaration contradicts a recorded one
     * @throws StorageException if the disk fails, or the shared log is damaged
     */
    public RaftHost start() throws StartException, StorageException {
        return start(World.real());
    }

    /** Starts the host in another world, a simulated one for example; otherwise as {@link #start()}. */
    public RaftHost start(World world) throws StartException, StorageException {
        Settings<CatalogueCommand, String, Catalogue> checked = settings.copy();
        checked.setMachine(new Catalogue());
        if (!hasHeartbeatTicks && checked.electionTicks >= 10) {
            checked.heartbeatTicks = 2;
        }
        check(checked);
        UnusedSettings unused = new UnusedSettings(checked);
        RunningHost host = RunningHost.start(
                checked,
                declarations,
                (type, group) -> unused.note(newReplica(type, group, checked, world)),
                RaftHost::startService,
                world);
        UnusedSettings.log(unused.ofHost());
        return new RaftHost(host, RaftBuilder.running(host.root(), world), declarations, world);
    }

    private static void check(Settings<?, ?, ?> host) {
        if (host.dataDirectory == null) {
            throw new IllegalArgumentException(
                    host.name("dataDirectory") + ": is missing; a host keeps its groups there");
        }
        host.check();
        requireHostId(host, "id", host.id);
        if (host.mode instanceof Settings.Mode.Listed listed) {
            for (Member member : listed.members()) {
                requireHostId(host, "members", member.id());
            }
        }
    }

    private static void requireHostId(Settings<?, ?, ?> host, String setting, long id) {
        host.require(
                id == ReplicaRow.hostOf(id),
                setting,
                "the id " + Long.toUnsignedString(id),
                "must be at most " + ReplicaRow.MAX_HOST_ID + " on a host");
    }

    private static Settings<?, ?, ?> newReplica(
            TypeSettings<?, ?, ?> type, String group, Settings<?, ?, ?> host, World world) {
        Settings<?, ?, ?> replica = type.newReplica(group, host, world);
        if (replica.stateCodec == null) {
            replica.stateCodec = RaftBuilder.stateCodecOf(replica.machine);
        }
        return replica;
    }
}
