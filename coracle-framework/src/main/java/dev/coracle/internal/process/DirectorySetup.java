package dev.coracle.internal.process;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.ClusterIds;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.identity.ClusterSearch;
import dev.coracle.internal.identity.FounderCheck;
import dev.coracle.internal.identity.RemovalCheck;
import dev.coracle.internal.membership.ReserveIdTask;
import dev.coracle.internal.membership.Ticket;
import dev.coracle.internal.raftify.RaftifyTicket;
import dev.coracle.internal.request.RelayedRequest;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.Identity;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.version.VersionFloor;
import dev.coracle.internal.world.Waits;
import dev.coracle.node.StorageException;
import dev.coracle.transport.grpc.CallException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Prepares the data directory for a start: validates an existing one, or initializes it by the start mode. */
final class DirectorySetup {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private static final Duration DIALECT_TIMEOUT = Duration.ofSeconds(3);
    private static final long DIALECT_RETRY_NANOS = 100_000_000;

    private final Settings<?, ?, ?> settings;
    private final World world;
    private final World.Worker worker;
    private final DataDirectory directory;
    private final CompletableFuture<StopReason> stopped;

    DirectorySetup(
            Settings<?, ?, ?> settings,
            World world,
            World.Worker worker,
            DataDirectory directory,
            CompletableFuture<StopReason> stopped) {
        this.settings = settings;
        this.world = world;
        this.worker = worker;
        this.directory = directory;
        this.stopped = stopped;
    }

    private String name(String setting) {
        return settings.name(setting);
    }

    private Caller newCaller() {
        return world.networks().caller(settings.channelCredentials, settings.kind);
    }

    private static StartException contradiction(String text) {
        return new StartException(StartException.Kind.CONTRADICTION, text);
    }

    /** Returns the directory's cluster file, which is first created if the member is new. */
    ClusterFile prepare(long deadlineNanos) throws StartException, StorageException {
        ClusterFile found = directory.file();
        if (found != null && wasRemoved(found)) {
            found = directory.change(file -> file.withState(ClusterFile.State.LEFT));
        }
        if (found != null && found.state() == ClusterFile.State.LEFT) {
            if (!(settings.mode instanceof Settings.Mode.Join || settings.mode instanceof Settings.Mode.Founders)) {
                throw new StartException(
                        StartException.Kind.LEFT,
                        name("dataDirectory") + ": " + directory.path() + " holds " + Ids.nameOf(found.id())
                                + ", which left the cluster or was removed from it. To take part again, start it with "
                                + name("join") + ": it becomes a new node then, and the old data is set aside");
            }
            directory.setAside(found.id());
            found = null;
        }
        directory.lockParts(settings.isOnDisk());
        if (found != null) {
            requireNoContradiction(found);
            VersionFloor.requireAtStart(settings, directory);
            FounderCheck.requireReleased(settings, directory);
            requireSameCluster(found);
            directory.setPromisedIncarnation(0);
            return found;
        }
        if (directory.isRestoring()) {
            throw contradiction(name("dataDirectory") + ": a restore into " + directory.path()
                    + " did not finish. Repeat it, or give the node an empty directory");
        }
        if (settings.requireData) {
            throw new StartException(
                    StartException.Kind.NO_DATA,
                    name("dataDirectory") + ": " + directory.path() + " holds no node, and " + name("requireData")
                            + " is set. Is the volume mounted? Unset it for the first start of a new node");
        }
        if (directory.holdsAnyLog()) {
            throw new StorageException("there is a log in " + directory.path() + " and no file " + ClusterFile.NAME
                    + " that identifies its owner. Put that file back if it was moved; otherwise give the node an empty"
                    + " directory");
        }
        if (directory.holdsSnapshot() && !(settings.mode instanceof Settings.Mode.Join)) {
            // The new cluster would delete it, and it may be the last copy of the state.
            throw new StorageException("there is a snapshot in " + directory.snapshots() + " and no file "
                    + ClusterFile.NAME + " that identifies its owner. Put the rest of the directory back if it was"
                    + " moved; otherwise move the snapshot elsewhere");
        }
        ClusterFile file = settings.mode instanceof Settings.Mode.Founders ? foundOrJoin() : newMember(deadlineNanos);
        directory.setFounder(
                file.dialect() == Dialect.NATIVE && file.firstMembers().size() == 1);
        directory.setClusterFile(file);
        directory.setPromisedIncarnation(0);
        return file;
    }

    /** With founders, a pod's settings cannot tell its first start from a return, so it has to ask. */
    private boolean wasRemoved(ClusterFile found) throws StartException {
        if (!(settings.mode instanceof Settings.Mode.Founders) || found.state() == ClusterFile.State.LEFT) {
            return false;
        }
        requireNoContradiction(found);
        List<String> others = settings.seedAddresses().stream()
                .filter(address -> !address.equals(settings.ownAddress()))
                .toList();
        try (Caller caller = newCaller()) {
            CompletableFuture<Boolean> removed = RemovalCheck.ask(caller, others, found);
            Waits.duringStart(world.threads(), removed, stopped);
            if (removed.join()) {
                LOG.info("{} was removed from its cluster, and joins it again with a new id", Ids.nameOf(found.id()));
            }
            return removed.join();
        }
    }

    private void requireNoContradiction(ClusterFile found) throws StartException {
        String conflict = null;
        if (!Kinds.mayShareCluster(settings.kind, found.kind())) {
            conflict = name("dataDirectory") + ": the cluster there runs " + Kinds.describe(found.kind())
                    + ", but this member runs " + Kinds.describe(settings.kind)
                    + (settings.isHost() ? ", which cannot continue the data of a single member" : "");
        } else if (settings.dialect != null && settings.dialect != found.dialect()) {
            conflict = name("dialect") + ": " + ClusterFile.dialectText(settings.dialect)
                    + " is not the dialect of the cluster there, " + ClusterFile.dialectText(found.dialect());
        } else if (!found.clusterName().equals(settings.clusterName)) {
            conflict = name("clusterName") + ": \"" + settings.clusterName
                    + "\" is not the name of the cluster there, \"" + found.clusterName() + "\"";
        } else if (settings.id != 0 && settings.id != found.id()) {
            conflict = name("id") + ": " + Long.toUnsignedString(settings.id) + " is not the id of the node there, "
                    + Long.toUnsignedString(found.id());
        } else if (settings.mode instanceof Settings.Mode.Listed listed
                && found.firstMembers().size() > 1) {
            Member me = self(listed.members());
            if (me.id() != found.id()) {
                conflict = name("members") + ": the list says that this is " + Ids.nameOf(me.id()) + ", there is "
                        + Ids.nameOf(found.id());
            }
        }
        if (conflict != null) {
            throw contradiction(conflict + ". The data directory " + directory.path()
                    + " decides; correct the setting, or give the new" + " node a directory of its own");
        }
    }

    /**
     * Refuses to start a single-member cluster if the configured addresses belong to another cluster. A founder whose
     * directory was emptied creates a second cluster if it cannot reach the first one. While it is alone, only these
     * addresses show which cluster is meant.
     */
    private void requireSameCluster(ClusterFile found) throws StartException {
        boolean alone = found.peers().keySet().stream().allMatch(member -> member == found.id());
        if (settings.mode instanceof Settings.Mode.Listed || found.dialect() != Dialect.NATIVE || !alone) {
            return;
        }
        Map<String, byte[]> replies = callAll(settings.seedAddresses(), CallKind.IDENTIFY, Kinds.NONE);
        replies.values().removeIf(reply -> belongsTo(settings.ignoreCluster, reply));
        if (!replies.isEmpty() && replies.values().stream().noneMatch(reply -> belongsTo(found.clusterId(), reply))) {
            throw contradiction(name(modeSetting()) + ": "
                    + String.join(", ", replies.keySet()) + " belongs to another cluster than "
                    + Ids.nameOf(found.id()) + " in " + directory.path() + ", which is alone in its own. To"
                    + " join that other cluster, start with an empty directory; to keep this one, do not"
                    + " name the address");
        }
    }

    private String modeSetting() {
        if (settings.mode instanceof Settings.Mode.Founders) {
            return "founders";
        }
        return settings.mode instanceof Settings.Mode.Join ? "join" : "bootstrap";
    }

    private static boolean belongsTo(long clusterId, byte[] identity) {
        try {
            return Identity.read(new ByteReader(identity)).clusterId() == clusterId;
        } catch (ByteReader.MalformedException e) {
            return false;
        }
    }

    /**
     * Calls each address once, except this node's own.
     *
     * @return the replies by address; the reply of a raftify node is empty
     * @throws StartException if only clusters of another kind reply
     */
    private Map<String, byte[]> callAll(List<String> addresses, CallKind kind, String clusterKind)
            throws StartException {
        Map<String, byte[]> replies = new LinkedHashMap<>();
        String otherKind = null;
        try (Caller caller = world.networks().caller(settings.channelCredentials, clusterKind)) {
            Map<String, CompletableFuture<byte[]>> calls = new LinkedHashMap<>();
            for (String address : addresses) {
                if (!address.equals(settings.ownAddress())) {
                    calls.put(address, caller.call(address, kind.number(), new byte[0], DIALECT_TIMEOUT));
                }
            }
            for (Map.Entry<String, CompletableFuture<byte[]>> call : calls.entrySet()) {
                Waits.duringStart(world.threads(), call.getValue());
                try {
                    replies.put(call.getKey(), call.getValue().join());
                } catch (CompletionException e) {
                    if (Calls.is(CallException.Kind.UNKNOWN_METHOD, e)) {
                        // A raftify node listens there.
                        replies.put(call.getKey(), new byte[0]);
                    } else if (Calls.isOtherCluster(e)) {
                        otherKind = Calls.text(e);
                    }
                }
            }
        } catch (IllegalArgumentException e) {
            throw new StartException(StartException.Kind.UNREACHABLE, String.valueOf(e.getMessage()), e);
        }
        if (otherKind != null && replies.isEmpty()) {
            throw new StartException(StartException.Kind.REFUSED, name("bootstrap") + ": " + otherKind);
        }
        return replies;
    }

    /** Waits until this directory can found a cluster with the others, or has an id in theirs. */
    private ClusterFile foundOrJoin() throws StartException, StorageException {
        try (ClusterSearch search = new ClusterSearch(settings, world, worker, directory, stopped)) {
            while (true) {
                ClusterSearch.Outcome outcome = search.next();
                ClusterFile file = outcome instanceof ClusterSearch.Outcome.Join join
                        ? tryToJoin(join.addresses(), search)
                        : founder((ClusterSearch.Outcome.Found) outcome);
                if (file != null && search.decide()) {
                    return file;
                }
            }
        }
    }

    private @Nullable ClusterFile tryToJoin(List<String> addresses, ClusterSearch search) throws StartException {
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

    private ClusterFile founder(ClusterSearch.Outcome.Found cluster) throws StartException {
        List<Member> members = cluster.members();
        long incarnation = directory.promisedIncarnation();
        long id = self(members).id();
        ClusterFile file = file(Dialect.NATIVE, cluster.clusterId(), id, incarnation, members, addresses(members));
        for (int i = 0; i < members.size(); i++) {
            file = file.withConfirmed(
                    members.get(i).id(), cluster.incarnations().get(i));
        }
        return members.size() == 1 && settings.isOnDisk() ? file.withFloor(Version.CHECKPOINTS) : file;
    }

    private ClusterFile newMember(long deadlineNanos) throws StartException {
        long incarnation = random();
        Dialect dialect = settings.dialect == null ? Dialect.NATIVE : settings.dialect;
        if (settings.mode instanceof Settings.Mode.Listed listed) {
            Member me = self(listed.members());
            return file(
                    dialect,
                    newClusterId(dialect, listed.members()),
                    me.id(),
                    incarnation,
                    listed.members(),
                    addresses(listed.members()));
        }
        if (settings.mode instanceof Settings.Mode.Join join) {
            requireOtherAddress(join.addresses());
            return join(join.addresses(), incarnation, deadlineNanos);
        }
        List<String> reachable = List.copyOf(callAll(settings.seedAddresses(), CallKind.DIALECT, settings.kind)
                .keySet());
        if (!reachable.isEmpty()) {
            LOG.info("{} already form a cluster; joining it instead of creating a new one", reachable);
            return join(reachable, incarnation, deadlineNanos);
        }
        long id = settings.id == 0 ? 1 : settings.id;
        // If the system picks the port, the real address is written with the first log entry.
        Member only = Member.voter(id, settings.raftAddress);
        long clusterId = newClusterId(dialect, List.of(only));
        ClusterFile founded = file(dialect, clusterId, id, incarnation, List.of(only), addresses(List.of(only)));
        // So that no machine on the heap joins before the log requires checkpoints.
        return settings.isOnDisk() ? founded.withFloor(Version.CHECKPOINTS) : founded;
    }

    /** Several initial members must all derive the same id. A single founder must not repeat an earlier id. */
    private long newClusterId(Dialect dialect, List<Member> first) {
        if (dialect != Dialect.NATIVE) {
            return clusterIdOf(List.of());
        }
        return first.size() == 1 ? ClusterIds.founded(world.timeMillis(), random()) : clusterIdOf(first);
    }

    private ClusterFile join(List<String> addresses, long incarnation, long deadlineNanos) throws StartException {
        Dialect detected = dialectOf(addresses, deadlineNanos);
        if (settings.dialect != null && settings.dialect != detected) {
            throw contradiction(name("dialect") + ": " + ClusterFile.dialectText(settings.dialect) + " is not what "
                    + addresses + " speak, " + ClusterFile.dialectText(detected));
        }
        if (detected == Dialect.RAFT_RS) {
            try (Caller caller = newCaller()) {
                RaftifyTicket ticket = RaftifyTicket.request(
                        world, worker, stopped, caller, addresses, settings.ownAddress(), deadlineNanos);
                List<Member> members = ticket.members();
                return file(detected, clusterIdOf(List.of()), ticket.id(), incarnation, members, addresses(members));
            }
        }
        Ticket ticket = ticket(addresses, incarnation, deadlineNanos);
        if (!Kinds.mayShareCluster(settings.kind, ticket.kind())) {
            // The member that relayed the request is older than its leader, or does not know the application's name.
            throw new StartException(
                    StartException.Kind.REFUSED,
                    name("join") + ": the cluster at " + addresses + " runs " + Kinds.describe(ticket.kind())
                            + ", but this member runs " + Kinds.describe(settings.kind) + ". Correct the address");
        }
        return file(detected, ticket.clusterId(), ticket.id(), incarnation, List.of(), ticket.peers())
                .withKind(Kinds.moreSpecific(settings.kind, ticket.kind()));
    }

    private void requireOtherAddress(List<String> addresses) throws StartException {
        String ownAddress = settings.ownAddress();
        if (addresses.stream().allMatch(ownAddress::equals)) {
            throw contradiction(name("join") + ": " + ownAddress
                    + " is this node's own address; it must be that of a member of the cluster");
        }
    }

    private ClusterFile file(
            Dialect dialect,
            long clusterId,
            long id,
            long incarnation,
            List<Member> first,
            SortedMap<Long, String> peers) {
        return new ClusterFile(
                dialect,
                clusterId,
                settings.clusterName,
                id,
                incarnation,
                ClusterFile.State.NEW,
                "",
                first,
                peers,
                Ids.byId(),
                ClusterFile.Past.NONE,
                settings.isHost() ? Version.ofHosts(false) : Version.NONE,
                settings.kind);
    }

    private static SortedMap<Long, String> addresses(List<Member> members) {
        SortedMap<Long, String> addresses = Ids.byId();
        members.forEach(member -> addresses.put(member.id(), member.address()));
        return addresses;
    }

    /** Finds this node among the listed members. */
    private Member self(List<Member> members) throws StartException {
        String ownAddress = settings.ownAddress();
        for (Member member : members) {
            if (settings.id == 0 ? member.address().equals(ownAddress) : member.id() == settings.id) {
                return member;
            }
        }
        throw contradiction(
                settings.id == 0
                        ? name("members") + ": none has the address " + ownAddress
                                + " of this node; correct it, or select one with " + name("id")
                        : name("members") + ": none has the id " + Long.toUnsignedString(settings.id)
                                + " of this node");
    }

    private long random() {
        long value = world.random().nextLong();
        return value == 0 ? 1 : value;
    }

    /**
     * Derives a cluster id from a digest of the name and the members, so that members started with different lists
     * never form one cluster. raft-rs's dialect uses only the name, because its tickets have no cluster id.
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

    /** Detects the cluster's dialect from the first address that replies. */
    private Dialect dialectOf(List<String> addresses, long deadlineNanos) throws StartException {
        String lastError = "no request was sent";
        try (Caller caller = newCaller()) {
            while (world.clock().nanoTime() - deadlineNanos < 0) {
                AtomicLong untrusted = new AtomicLong();
                AtomicLong otherKinds = new AtomicLong();
                CompletableFuture<Dialect> reply = StaggeredCalls.first(
                        worker,
                        addresses,
                        StaggeredCalls.STEP_NANOS,
                        address -> dialectAt(caller, address).whenComplete((dialect, error) -> {
                            untrusted.addAndGet(error != null && Calls.isUntrusted(error) ? 1 : 0);
                            otherKinds.addAndGet(error != null && Calls.isOtherCluster(error) ? 1 : 0);
                        }));
                Waits.duringStart(world.threads(), reply, stopped);
                try {
                    return reply.join();
                } catch (CompletionException e) {
                    if (e.getCause() instanceof IllegalArgumentException invalid) {
                        throw invalid;
                    }
                    lastError = Calls.text(e);
                    if (Calls.isLinkageFailure(e)) {
                        throw new IllegalStateException(lastError, e.getCause());
                    }
                }
                if (otherKinds.get()
                        == addresses.stream()
                                .filter(address -> !address.equals(settings.ownAddress()))
                                .count()) {
                    throw new StartException(StartException.Kind.REFUSED, name("join") + ": " + lastError);
                }
                if (untrusted.get() == addresses.size()) {
                    throw new StartException(
                            StartException.Kind.REFUSED,
                            "the members " + addresses + " and this one do not accept each other's certificates: "
                                    + lastError);
                }
                CompletableFuture<Void> pause = new CompletableFuture<>();
                worker.schedule(() -> pause.complete(null), DIALECT_RETRY_NANOS);
                Waits.duringStart(world.threads(), pause, stopped);
            }
        } catch (IllegalArgumentException e) {
            throw new StartException(StartException.Kind.UNREACHABLE, name("join") + ": " + e.getMessage(), e);
        }
        throw new StartException(
                StartException.Kind.UNREACHABLE, "none of the members " + addresses + " answers: " + lastError);
    }

    private static CompletableFuture<Dialect> dialectAt(Caller caller, String address) {
        return caller.call(address, CallKind.DIALECT.number(), new byte[0], DIALECT_TIMEOUT)
                .thenApply(reply ->
                        new String(reply, StandardCharsets.UTF_8).equals(ClusterFile.dialectText(Dialect.RAFT_RS))
                                ? Dialect.RAFT_RS
                                : Dialect.NATIVE)
                .exceptionallyCompose(error -> Calls.is(CallException.Kind.UNKNOWN_METHOD, error)
                        ? CompletableFuture.completedFuture(Dialect.RAFT_RS)
                        : CompletableFuture.failedFuture(error));
    }

    private Ticket ticket(List<String> addresses, long incarnation, long deadlineNanos) throws StartException {
        ReserveIdTask task = new ReserveIdTask(settings.clusterName, settings.ownAddress(), incarnation);
        try (Caller caller = newCaller()) {
            CompletableFuture<Ticket> ticket =
                    new RelayedRequest<>(caller, worker, world.clock(), addresses, task, deadlineNanos).begin();
            return Waits.forTicket(world.threads(), ticket, stopped);
        }
    }
}
