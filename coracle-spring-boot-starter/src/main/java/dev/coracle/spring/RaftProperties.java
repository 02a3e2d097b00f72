package dev.coracle.spring;

import dev.coracle.ClusterKind;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.codec.Dialect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The settings of a member that fit into a file. What is not given keeps the default of {@link RaftBuilder}.
 *
 * @param enabled Whether the application takes part in this group.
 * @param raftAddress Address to listen on for the other members, host:port.
 * @param advertiseAddress Address that the other members use, if it is not the one to listen on.
 * @param dataDirectory Where the member keeps its log, its snapshots and its identity.
 * @param inMemory Whether the member keeps everything in memory instead, and loses it when it stops. Overrides
 *     data-directory and require-data.
 * @param founders Addresses of the first members, the same on all members, also on later ones. A member without data founds
 *     the cluster with them or joins it, and waits until it can.
 * @param members First members of a new cluster, the same on each of them: their addresses by their ids.
 * @param id Which of the members this one is, if its address does not tell.
 * @param join Addresses of members whose cluster this one joins if it has no data. Overrides founders, members and id.
 * @param bootstrap Addresses to ask for a cluster to join before a member without data begins a new one.
 * @param replaces With join: id of a lost member whose place the new one takes.
 * @param learner With join: whether the new member gets the log and answers reads, but does not vote.
 * @param requireData Whether to refuse an empty data directory, which a volume that is not mounted looks like.
 * @param ignoreCluster Releases a founder that stopped because another cluster called it: the id that the error names.
 * @param clusterName Name of the cluster, the same on all members. Default "default".
 * @param applicationName Name of the application. Members, clients and data directories with another name are refused. A store
 *     ignores it.
 * @param dialect Whose bytes a new cluster speaks: native, or raft-rs for clusters with members of raftify.
 * @param priority How much this member is to lead, compared with the others. Default 0.
 * @param requestTimeout How long a request may take that names no time of its own. Default 5s.
 * @param tickInterval Unit of elections and heartbeats, the same on all members. Default 100ms.
 * @param electionTicks How many ticks a follower waits for its leader. Default 10.
 * @param heartbeatTicks How many ticks lie between two heartbeats. Default 1, and 2 on a host.
 * @param snapshotEntries After how many entries a snapshot is taken. Default 50000.
 * @param snapshotBytes After how many bytes of entries a snapshot is taken. Default 64MB.
 * @param snapshotInterval How long after a snapshot the next one is taken, if anything was applied since. Default 0s, for no
 *     such limit.
 * @param catchUpEntries How many entries before a snapshot are kept for members that are a little behind. Default 5000.
 * @param maxSnapshotTransfers How many snapshots may be sent at once, and how many may be received. Default 4.
 * @param snapshotBytesPerSecond How many bytes of snapshots may be sent in a second, and how many may be received. Default
 *     100MB; 0 for no limit.
 * @param segmentBytes Size of the files of the log. Default 64000000B.
 * @param maxEntryBytes How large a command may be, the same on all members. Default 1MB.
 * @param maxPendingBytes How many bytes of requests may be under way on this member. Default 64MB.
 * @param daemonThreads Whether the process may end while the member runs. Default true; false keeps an application alive that
 *     has no web server.
 * @param olderMembers Whether members of a version before client sessions may take part, during an upgrade.
 * @param applicationVersion Version of the application, raised with each release that adds or changes commands. Default 0.
 * @param effectsSince The application version in which the state machine became an ActiveStateMachine. Default 0: it always was.
 * @param maxEffectBytes How much heap the pending events and messages may take, and the timers, and the keys. Default: a share of
 *     the heap.
 * @param keepKeys How long the key of a command is kept. Default 10m. On a host, a longer time also applies to each GroupType
 *     that sets none.
 * @param acceptCodecShape Lets the member start although its records changed incompatibly: the value that the error names.
 * @param skipEntry Commands that stop the state machine and are skipped, the same on all members: CLUSTER:INDEX, as the error
 *     names it.
 * @param certificateRoles Whether others may do only what their certificates say: as members, clients or administrators.
 * @param ssl How the members encrypt what they send to each other. Without it, they do not.
 * @param client A client for an application that is not a member.
 */
@ConfigurationProperties(RaftProperties.PREFIX)
record RaftProperties(
        @DefaultValue("true") boolean enabled,
        @Nullable String raftAddress,
        @Nullable String advertiseAddress,
        @Nullable Path dataDirectory,
        @DefaultValue("false") boolean inMemory,
        @Nullable List<String> founders,
        @Nullable Map<Long, String> members,
        @Nullable Long id,
        @Nullable List<String> join,
        @Nullable List<String> bootstrap,
        @Nullable Long replaces,
        @DefaultValue("false") boolean learner,
        @DefaultValue("false") boolean requireData,
        @Nullable String ignoreCluster,
        @Nullable String clusterName,
        @Nullable String applicationName,
        @Nullable Dialect dialect,
        @Nullable Long priority,
        @Nullable Duration requestTimeout,
        @Nullable Duration tickInterval,
        @Nullable Integer electionTicks,
        @Nullable Integer heartbeatTicks,
        @Nullable Long snapshotEntries,
        @Nullable DataSize snapshotBytes,
        @Nullable Duration snapshotInterval,
        @Nullable Integer catchUpEntries,
        @Nullable Integer maxSnapshotTransfers,
        @Nullable DataSize snapshotBytesPerSecond,
        @Nullable DataSize segmentBytes,
        @Nullable DataSize maxEntryBytes,
        @Nullable DataSize maxPendingBytes,
        @DefaultValue("true") boolean daemonThreads,
        @DefaultValue("false") boolean olderMembers,
        @Nullable Integer applicationVersion,
        @Nullable Integer effectsSince,
        @Nullable DataSize maxEffectBytes,
        @Nullable Duration keepKeys,
        @Nullable String acceptCodecShape,
        @Nullable List<String> skipEntry,
        @DefaultValue("false") boolean certificateRoles,
        @Nullable Ssl ssl,
        @Nullable Client client) {
    static final String PREFIX = "coracle";

    /**
     * How the members encrypt what they send to each other.
     *
     * @param bundle Name of an SSL bundle with the member's certificate and the authority that signs those of all members.
     */
    record Ssl(@Nullable String bundle) {
        static final String BUNDLE = "ssl.bundle";
    }

    /**
     * A client for an application that is not a member.
     *
     * @param addresses Addresses of members, host:port. One that answers is enough.
     * @param repeatLostQueries Whether a query goes to the next leader if the first one dies without a reply. Default true; turn
     *     it off if a query can end a member's process. Also applies to the queries of a member or a host.
     */
    record Client(
            @Nullable List<String> addresses, @Nullable Boolean repeatLostQueries) {
        static final String ADDRESSES = "client.addresses";
    }

    @Nullable
    Boolean repeatLostQueries() {
        return client == null ? null : client.repeatLostQueries();
    }

    boolean hasClient() {
        return !clientAddresses().isEmpty();
    }

    private List<String> clientAddresses() {
        return client == null || client.addresses() == null ? List.of() : client.addresses();
    }

    @Nullable
    String sslBundle() {
        return ssl == null ? null : ssl.bundle();
    }

    /**
     * Hands the settings to a builder, whose errors name the properties from then on.
     *
     * @throws IllegalArgumentException if a value breaks a rule, naming the property, the value and the rule
     */
    void applyTo(RaftBuilder<?, ?, ?> builder, Group group) {
        builder.settingNames(group::nameOf)
                .learner(learner)
                .requireData(requireData && !inMemory)
                .daemonThreads(daemonThreads)
                .olderMembers(olderMembers)
                .certificateRoles(certificateRoles);
        set(raftAddress, builder::raftAddress);
        set(advertiseAddress, builder::advertiseAddress);
        if (inMemory) {
            builder.inMemory();
        } else {
            set(dataDirectory, builder::dataDirectory);
        }
        applyMode(
                new Modes(builder::id, builder::founders, builder::join, builder::bootstrap, builder::members), group);
        set(replaces, builder::replaces);
        set(ignoreCluster, builder::ignoreCluster);
        set(applicationVersion, builder::applicationVersion);
        set(effectsSince, builder::effectsSince);
        set(maxEffectBytes, size -> builder.maxEffectBytes(size.toBytes()));
        set(keepKeys, builder::keepKeys);
        set(acceptCodecShape, builder::acceptCodecShape);
        set(skipEntry, entries -> entries.forEach(builder::skipEntry));
        set(clusterName, builder::clusterName);
        if (group != Group.STORE) {
            set(applicationName, name -> builder.kind(kind(name, group)));
        }
        set(dialect, builder::dialect);
        set(priority, builder::priority);
        set(requestTimeout, builder::requestTimeout);
        set(tickInterval, builder::tickInterval);
        set(electionTicks, builder::electionTicks);
        set(heartbeatTicks, builder::heartbeatTicks);
        set(snapshotEntries, builder::snapshotEntries);
        set(snapshotBytes, size -> builder.snapshotBytes(size.toBytes()));
        set(snapshotInterval, builder::snapshotInterval);
        set(catchUpEntries, builder::catchUpEntries);
        set(maxSnapshotTransfers, builder::maxSnapshotTransfers);
        set(snapshotBytesPerSecond, size -> builder.snapshotBytesPerSecond(size.toBytes()));
        set(segmentBytes, size -> builder.segmentBytes(toInt(group.nameOf("segmentBytes"), size)));
        set(maxEntryBytes, size -> builder.maxEntryBytes(toInt(group.nameOf("maxEntryBytes"), size)));
        set(maxPendingBytes, size -> builder.maxPendingBytes(size.toBytes()));
        set(repeatLostQueries(), builder::repeatLostQueries);
    }

    /**
     * Hands a client the settings that apply to it.
     *
     * @throws IllegalArgumentException if a value breaks a rule, naming the property, the value and the rule
     */
    void applyTo(RaftClient.Builder<?, ?> builder, Group group) {
        if (!hasClient()) {
            throw new IllegalArgumentException(
                    group.nameOf(Client.ADDRESSES) + ": give the address of at least one member");
        }
        if (group != Group.STORE) {
            set(applicationName, name -> builder.kind(kind(name, group)));
        }
        Integer entryBytes = maxEntryBytes == null ? null : toInt(group.nameOf("maxEntryBytes"), maxEntryBytes);
        try {
            builder.addresses(clientAddresses());
            set(repeatLostQueries(), builder::repeatLostQueries);
            set(clusterName, builder::clusterName);
            set(requestTimeout, builder::requestTimeout);
            set(entryBytes, builder::maxEntryBytes);
            set(maxPendingBytes, size -> builder.maxPendingBytes(size.toBytes()));
        } catch (IllegalArgumentException e) {
            throw group.renamed(e);
        }
    }

    /** The same for a client of hosts, whose errors name the builder's methods. */
    void applyTo(HostClient.Builder builder) {
        builder.addresses(clientAddresses());
        set(repeatLostQueries(), builder::repeatLostQueries);
        set(clusterName, builder::clusterName);
        set(requestTimeout, builder::requestTimeout);
        set(maxPendingBytes, size -> builder.maxPendingBytes(size.toBytes()));
    }

    static ClusterKind kind(String name, Group group) {
        try {
            return ClusterKind.application(name);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(group.nameOf("applicationName") + ": " + e.getMessage(), e);
        }
    }

    /** The methods of a member's or a host's builder that say how an empty directory begins. */
    record Modes(
            LongConsumer id,
            Consumer<String[]> founders,
            Consumer<String[]> join,
            Consumer<String[]> bootstrap,
            Consumer<List<Member>> members) {}

    void applyMode(Modes builder, Group group) {
        if (bootstrap != null && (members != null || join != null)) {
            throw new IllegalArgumentException(
                    group.nameOf("bootstrap") + ": " + bootstrap + " must not be given with " + group.nameOf("members")
                            + " or " + group.nameOf("join") + ", which also say how a member without data begins");
        }
        if (founders != null && (members != null || bootstrap != null)) {
            throw new IllegalArgumentException(
                    group.nameOf("founders") + ": " + founders + " must not be given with " + group.nameOf("members")
                            + " or " + group.nameOf("bootstrap") + ", which also say how a member without data begins");
        }
        // Spring cannot unset a map, so an emptied instance and a test both inherit the members of the shared file.
        boolean isTestOnAnyPort =
                inMemory && dataDirectory != null && raftAddress != null && raftAddress.endsWith(":0");
        if (members == null) {
            set(id, builder.id()::accept);
            if (!isTestOnAnyPort) {
                set(founders, addresses -> builder.founders().accept(addresses.toArray(String[]::new)));
            }
            set(join, addresses -> builder.join().accept(addresses.toArray(String[]::new)));
            set(bootstrap, addresses -> builder.bootstrap().accept(addresses.toArray(String[]::new)));
        } else if (join != null && !join.isEmpty()) {
            builder.join().accept(join.toArray(String[]::new));
        } else if (!isTestOnAnyPort) {
            set(id, builder.id()::accept);
            builder.members()
                    .accept(members.entrySet().stream()
                            .map(member -> Member.voter(member.getKey(), member.getValue()))
                            .toList());
        }
    }

    static <T> void set(@Nullable T value, Consumer<T> setting) {
        if (value != null) {
            setting.accept(value);
        }
    }

    static int toInt(String property, DataSize size) {
        if (size.toBytes() != (int) size.toBytes()) {
            throw new IllegalArgumentException(property + ": " + size + " must be less than 2GB");
        }
        return (int) size.toBytes();
    }
}
