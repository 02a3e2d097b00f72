package dev.coracle.internal.assembly.process;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.BootstrapDiscovery;
import dev.coracle.internal.management.membership.JoinClusterResponse;
import dev.coracle.internal.management.raftify.RaftifyJoinClusterResponse;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.node.StorageException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Determines the cluster and the member ID for an empty data directory, by bootstrapping a cluster or joining one
 * according to the start mode.
 */
final class NewMemberInitializer {
    private final MemberConfiguration<?, ?, ?> settings;
    private final World world;
    private final World.Worker worker;
    private final DataDirectory directory;
    private final SeedAddressClient seeds;
    private final CompletableFuture<StopReason> stopped;

    NewMemberInitializer(
            MemberConfiguration<?, ?, ?> settings,
            World world,
            World.Worker worker,
            DataDirectory directory,
            SeedAddressClient seeds,
            CompletableFuture<StopReason> stopped) {
        this.settings = settings;
        this.world = world;
        this.worker = worker;
        this.directory = directory;
        this.seeds = seeds;
        this.stopped = stopped;
    }

    /** Returns the member's cluster and member identity. The caller stores it. */
    ClusterIdentityFile create(long deadlineNanos) throws StartException, StorageException {
        return settings.mode instanceof MemberConfiguration.Mode.Founders ? foundOrJoin() : byMode(deadlineNanos);
    }

    /**
     * Waits until this process can bootstrap a cluster with the other initial members, or has been given an ID in their
     * existing cluster.
     */
    private ClusterIdentityFile foundOrJoin() throws StartException, StorageException {
        try (BootstrapDiscovery search = new BootstrapDiscovery(settings, world, worker, directory, stopped)) {
            while (true) {
                BootstrapDiscovery.Outcome outcome = search.next();
                ClusterIdentityFile file = outcome instanceof BootstrapDiscovery.Outcome.Join join
                        ? tryToJoin(join.addresses(), search)
                        : founder((BootstrapDiscovery.Outcome.Found) outcome);
                if (file != null && search.decide()) {
                    return file;
                }
            }
        }
    }

    private @Nullable ClusterIdentityFile tryToJoin(List<String> addresses, BootstrapDiscovery search)
            throws StartException {
        long deadlineNanos = world.clock().nanoTime() + settings.requestTimeout.toNanos();
        try {
            return join(addresses, directory.promisedIncarnation(), deadlineNanos);
        } catch (StartException e) {
            if (e.kind() != StartException.Kind.UNREACHABLE) {
                throw e;
            }
            search.waitFor("a majority of the cluster at " + addresses + " to give it a new id (" + e.getMessage()
                    + "). Start the members that are down; if a majority has lost its data, recover the cluster");
            return null;
        }
    }

    private ClusterIdentityFile founder(BootstrapDiscovery.Outcome.Found cluster) throws StartException {
        List<Member> members = cluster.members();
        long incarnation = directory.promisedIncarnation();
        long id = self(members).id();
        ClusterIdentityFile file = file(
                        Dialect.NATIVE, cluster.clusterId(), id, incarnation, members, addresses(members))
                .withFoundersOf(Math.min(cluster.level(), settings.level));
        for (int i = 0; i < members.size(); i++) {
            file = file.withConfirmed(
                    members.get(i).id(), cluster.incarnations().get(i));
        }
        return members.size() == 1 && settings.isOnDisk() ? file.withFloor(CompatibilityVersion.CHECKPOINTS) : file;
    }

    private ClusterIdentityFile byMode(long deadlineNanos) throws StartException, StorageException {
        long incarnation = random();
        Dialect dialect = settings.dialect == null ? Dialect.NATIVE : settings.dialect;
        if (settings.mode instanceof MemberConfiguration.Mode.Listed listed) {
            Member me = self(listed.members());
            ClusterIdentityFile file = file(
                    dialect,
                    newClusterId(dialect, listed.members()),
                    me.id(),
                    incarnation,
                    listed.members(),
                    addresses(listed.members()));
            // Several initial members learn each other's levels when they confirm their IDs.
            return listed.members().size() == 1 ? file.withFoundersOf(settings.level) : file;
        }
        if (settings.mode instanceof MemberConfiguration.Mode.Join join) {
            requireOtherAddress(join.addresses());
            ClusterIdentityFile former = settings.removeLostAfter == null ? null : directory.formerMember();
            return join(
                    former == null ? join.addresses() : seeds.withRemainingPeers(former), incarnation, deadlineNanos);
        }
        new StartModeGuard(settings, world).requireMayBootstrapAlone();
        long id = settings.id == 0 ? 1 : settings.id;
        // If the configured port is 0, this address is provisional. The address with the real port is written with the
        // first log entry.
        Member only = Member.voter(id, settings.raftAddress);
        long clusterId = newClusterId(dialect, List.of(only));
        ClusterIdentityFile founded = file(dialect, clusterId, id, incarnation, List.of(only), addresses(List.of(only)))
                .withFoundersOf(settings.level);
        // For a disk-based state machine, record immediately that all members must support file-based snapshots
        // (checkpoints). The log will record this too, but until then a member with an in-memory state machine could
        // join.
        return settings.isOnDisk() ? founded.withFloor(CompatibilityVersion.CHECKPOINTS) : founded;
    }

    /**
     * Returns the ID of a new cluster. If there are several initial members, the ID is derived from their shared
     * settings, so that they all compute the same one. A single initial member chooses a random ID, so that it never
     * reuses the ID of an earlier cluster.
     */
    private long newClusterId(Dialect dialect, List<Member> first) {
        if (dialect != Dialect.NATIVE) {
            return clusterIdOf(List.of());
        }
        return first.size() == 1 ? ClusterIds.founded(world.timeMillis(), random()) : clusterIdOf(first);
    }

    private ClusterIdentityFile join(List<String> addresses, long incarnation, long deadlineNanos)
            throws StartException {
        Dialect detected = seeds.dialectOf(addresses, deadlineNanos);
        if (settings.dialect != null && settings.dialect != detected) {
            throw contradiction(settings.name("dialect") + ": " + ClusterIdentityFile.dialectText(settings.dialect)
                    + " is not the dialect of " + addresses + ", " + ClusterIdentityFile.dialectText(detected));
        }
        DialectSupportGuard.require(detected, "the cluster at " + addresses);
        if (detected == Dialect.RAFT_RS) {
            RaftifyJoinClusterResponse ticket = seeds.raftifyTicket(addresses, deadlineNanos);
            List<Member> members = ticket.members();
            return file(detected, clusterIdOf(List.of()), ticket.id(), incarnation, members, addresses(members));
        }
        JoinClusterResponse ticket = seeds.ticket(addresses, incarnation, deadlineNanos);
        if (!ApplicationKindCompatibility.mayShareCluster(settings.kind, ticket.kind())) {
            // The cluster runs a different kind of application. Normally the contacted member would have refused the
            // join. It misses the mismatch, however, if it runs an older release than its leader or does not know the
            // application's name.
            throw new StartException(
                    StartException.Kind.REFUSED,
                    settings.name("join") + ": the cluster at " + addresses + " runs "
                            + ApplicationKindCompatibility.describe(ticket.kind()) + ", but this member runs "
                            + ApplicationKindCompatibility.describe(settings.kind) + ". Correct the address");
        }
        SortedMap<Long, String> peers = MemberIds.byId();
        peers.putAll(ticket.peers());
        return file(detected, ticket.clusterId(), ticket.id(), incarnation, List.of(), peers)
                .withKind(ApplicationKindCompatibility.moreSpecific(settings.kind, ticket.kind()));
    }

    private void requireOtherAddress(List<String> addresses) throws StartException {
        String ownAddress = settings.ownAddress();
        if (addresses.stream().allMatch(ownAddress::equals)) {
            throw contradiction(settings.name("join") + ": " + ownAddress
                    + " is this member's own address; it must be that of a member of the cluster");
        }
    }

    private ClusterIdentityFile file(
            Dialect dialect,
            long clusterId,
            long id,
            long incarnation,
            List<Member> first,
            SortedMap<Long, String> peers) {
        return new ClusterIdentityFile(
                dialect,
                clusterId,
                settings.clusterName,
                id,
                incarnation,
                ClusterIdentityFile.State.NEW,
                "",
                first,
                peers,
                MemberIds.byId(),
                ClusterIdentityFile.Past.NONE,
                settings.isHost() ? CompatibilityVersion.ofHosts(false) : CompatibilityVersion.NONE,
                settings.kind,
                0);
    }

    private static SortedMap<Long, String> addresses(List<Member> members) {
        SortedMap<Long, String> addresses = MemberIds.byId();
        members.forEach(member -> addresses.put(member.id(), member.address()));
        return addresses;
    }

    /** Finds this node among the listed members. */
    Member self(List<Member> members) throws StartException {
        String ownAddress = settings.ownAddress();
        for (Member member : members) {
            if (settings.id == 0 ? member.address().equals(ownAddress) : member.id() == settings.id) {
                return member;
            }
        }
        throw contradiction(
                settings.id == 0
                        ? settings.name("members") + ": no entry has the address " + ownAddress
                                + " of this member; correct it, or select one with " + settings.name("id")
                        : settings.name("members") + ": no entry has the id " + Long.toUnsignedString(settings.id)
                                + " of this member");
    }

    private long random() {
        long value = world.random().nextLong();
        return value == 0 ? 1 : value;
    }

    /**
     * Derives a cluster ID from a hash of the cluster name and the given members. Nodes that were started with
     * different member lists thus never form one cluster. For a raft-rs cluster the list is empty, because a joining
     * node must be able to compute the ID from the name alone.
     */
    private long clusterIdOf(List<Member> members) {
        StringBuilder text = new StringBuilder(settings.clusterName).append('\n');
        for (Member member : members) {
            text.append(Long.toUnsignedString(member.id()))
                    .append(' ')
                    .append(member.role() == Member.Role.LEARNER ? "learner" : "voter")
                    .append(' ')
                    .append(member.address())
                    .append('\n');
        }
        try {
            byte[] digest =
                    MessageDigest.getInstance("SHA-256").digest(text.toString().getBytes(StandardCharsets.UTF_8));
            long id = ByteBuffer.wrap(digest).getLong();
            return id == 0 ? 1 : id;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    private static StartException contradiction(String text) {
        return new StartException(StartException.Kind.CONTRADICTION, text);
    }
}
