package dev.coracle.internal.member;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.World;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.ClusterIds;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.identity.FounderCheck;
import dev.coracle.internal.membership.ReserveIdTask;
import dev.coracle.internal.membership.Ticket;
import dev.coracle.internal.raftify.RaftifyTicket;
import dev.coracle.internal.request.RelayedRequest;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.Identity;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.internal.settings.Settings;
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

/** Makes a node of a directory: goes on with what is there, or begins as the start mode says. */
final class DirectorySetup {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private static final Duration DIALECT_TIMEOUT = Duration.ofSeconds(3);
    private static final long DIALECT_PAUSE_NANOS = 100_000_000;

    private final Settings<?, ?, ?> settings;
    private final World world;
    private final World.Worker worker;
    private final DataDirectory directory;

    DirectorySetup(Settings<?, ?, ?> settings, World world, World.Worker worker, DataDirectory directory) {
        this.settings = settings;
        this.world = world;
        this.worker = worker;
        this.directory = directory;
    }

    private String name(String setting) {
        return settings.name(setting);
    }

    /** What the directory is, from now on and on disk. */
    ClusterFile prepare(long deadlineNanos) throws StartException, StorageException {
        ClusterFile found = directory.file();
        if (found != null && found.state() == ClusterFile.State.LEFT) {
            if (!(settings.mode instanceof Settings.Mode.Join)) {
                throw new StartException(
                        StartException.Kind.LEFT,
                        name("dataDirectory") + ": " + directory.path() + " holds " + Ids.nameOf(found.id())
                                + ", which left the cluster or was removed from it. To take part again, start it with "
                                + name("join") + ": it becomes a new node then, and what is there is set aside");
            }
            directory.setAside(found.id());
            found = null;
        }
        if (found != null) {
            requireNoContradiction(found);
            FounderCheck.requireReleased(settings, directory);
            requireSameCluster(found);
            return found;
        }
        if (directory.isRestoring()) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    name("dataDirectory") + ": a restore into " + directory.path()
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
                    + " that says whose it is. Put that file back if it was moved; otherwise give the node an empty"
                    + " directory");
        }
        ClusterFile file = begin(deadlineNanos);
        directory.setFounder(
                file.dialect() == Dialect.NATIVE && file.firstMembers().size() == 1);
        directory.become(file);
        return file;
    }

    private void requireNoContradiction(ClusterFile found) throws StartException {
        String what = null;
        if (settings.dialect != null && settings.dialect != found.dialect()) {
            what = name("dialect") + ": " + ClusterFile.dialectText(settings.dialect)
                    + " is not the dialect of the cluster there, " + ClusterFile.dialectText(found.dialect());
        } else if (!found.clusterName().equals(settings.clusterName)) {
            what = name("clusterName") + ": \"" + settings.clusterName + "\" is not the name of the cluster there, \""
                    + found.clusterName() + "\"";
        } else if (settings.id != 0 && settings.id != found.id()) {
            what = name("id") + ": " + Long.toUnsignedString(settings.id) + " is not the id of the node there, "
                    + Long.toUnsignedString(found.id());
        } else if (settings.mode instanceof Settings.Mode.Listed listed
                && found.firstMembers().size() > 1) {
            Member me = self(listed.members());
            if (me.id() != found.id()) {
                what = name("members") + ": the list says that this is " + Ids.nameOf(me.id()) + ", there is "
                        + Ids.nameOf(found.id());
            }
        }
        if (what != null) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    what + ". The data directory " + directory.path() + " decides; correct the setting, or give the new"
                            + " node a directory of its own");
        }
    }

    /**
     * A founder whose directory was emptied has begun a second cluster, if nobody could tell it of the first one. As long as
     * it is alone, nothing else says which of the two is meant.
     */
    private void requireSameCluster(ClusterFile found) throws StartException {
        boolean alone = found.peers().keySet().stream().allMatch(member -> member == found.id());
        if (settings.mode instanceof Settings.Mode.Listed || found.dialect() != Dialect.NATIVE || !alone) {
            return;
        }
        Map<String, byte[]> answers = ask(settings.namedAddresses(), CallKind.IDENTIFY);
        answers.values().removeIf(answer -> isOf(settings.ignoreCluster, answer));
        if (!answers.isEmpty() && answers.values().stream().noneMatch(answer -> isOf(found.clusterId(), answer))) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    name(settings.mode instanceof Settings.Mode.Join ? "join" : "bootstrap") + ": "
                            + String.join(", ", answers.keySet()) + " belongs to another cluster than "
                            + Ids.nameOf(found.id()) + " in " + directory.path() + ", which is alone in its own. To"
                            + " join that other cluster, start with an empty directory; to go on with this one, do not"
                            + " name the address");
        }
    }

    private static boolean isOf(long clusterId, byte[] identity) {
        try {
            return Identity.read(new ByteReader(identity)).clusterId() == clusterId;
        } catch (ByteReader.MalformedException e) {
            return false;
        }
    }

    /**
     * Calls each address once, but this node's own.
     *
     * @return what was said, by the address, where a node listens; a node of raftify says nothing
     */
    private Map<String, byte[]> ask(List<String> addresses, int kind) throws StartException {
        Map<String, byte[]> answers = new LinkedHashMap<>();
        try (Caller caller = world.networks().caller(settings.channelCredentials)) {
            Map<String, CompletableFuture<byte[]>> calls = new LinkedHashMap<>();
            for (String address : addresses) {
                if (!address.equals(own())) {
                    calls.put(address, caller.call(address, kind, new byte[0], DIALECT_TIMEOUT));
                }
            }
            for (Map.Entry<String, CompletableFuture<byte[]>> call : calls.entrySet()) {
                Waits.duringStart(world.threads(), call.getValue());
                try {
                    answers.put(call.getKey(), call.getValue().join());
                } catch (CompletionException e) {
                    if (isRaftify(e)) {
                        answers.put(call.getKey(), new byte[0]);
                    }
                }
            }
        } catch (IllegalArgumentException e) {
            throw new StartException(StartException.Kind.UNREACHABLE, String.valueOf(e.getMessage()), e);
        }
        return answers;
    }

    private static boolean isRaftify(CompletionException error) {
        return error.getCause() instanceof CallException call && call.kind() == CallException.Kind.UNKNOWN_METHOD;
    }

    private ClusterFile begin(long deadlineNanos) throws StartException {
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
            requireSomebodyElse(join.addresses());
            return join(join.addresses(), incarnation, deadlineNanos);
        }
        List<String> companions =
                List.copyOf(ask(settings.namedAddresses(), CallKind.DIALECT).keySet());
        if (!companions.isEmpty()) {
            LOG.info("{} have a cluster, which this member joins instead of beginning another one", companions);
            return join(companions, incarnation, deadlineNanos);
        }
        long id = settings.id == 0 ? 1 : settings.id;
        // Its real address, if the system is to pick the port, is written with the log's first entry.
        Member only = Member.voter(id, settings.raftAddress);
        long clusterId = newClusterId(dialect, List.of(only));
        return file(dialect, clusterId, id, incarnation, List.of(only), addresses(List.of(only)));
    }

    /** Several first members must derive the same id. A single one must not derive the id of a cluster that it once began. */
    private long newClusterId(Dialect dialect, List<Member> first) {
        if (dialect != Dialect.NATIVE) {
            return clusterIdOf(List.of());
        }
        return first.size() == 1 ? ClusterIds.founded(world.timeMillis(), random()) : clusterIdOf(first);
    }

    private ClusterFile join(List<String> addresses, long incarnation, long deadlineNanos) throws StartException {
        Dialect spoken = dialectOf(addresses, deadlineNanos);
        if (settings.dialect != null && settings.dialect != spoken) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    name("dialect") + ": " + ClusterFile.dialectText(settings.dialect) + " is not what " + addresses
                            + " speak, " + ClusterFile.dialectText(spoken));
        }
        if (spoken == Dialect.RAFT_RS) {
            try (Caller caller = world.networks().caller(settings.channelCredentials)) {
                RaftifyTicket ticket = RaftifyTicket.request(world, worker, caller, addresses, own(), deadlineNanos);
                List<Member> members = ticket.members();
                return file(spoken, clusterIdOf(List.of()), ticket.id(), incarnation, members, addresses(members));
            }
        }
        Ticket ticket = ticket(addresses, incarnation, deadlineNanos);
        return file(spoken, ticket.clusterId(), ticket.id(), incarnation, List.of(), ticket.peers());
    }

    private void requireSomebodyElse(List<String> addresses) throws StartException {
        String own = own();
        if (addresses.stream().allMatch(own::equals)) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    name("join") + ": " + own
                            + " is this node's own address; it must be that of a member of the cluster");
        }
    }

    /** Where the others find this node. */
    private String own() {
        return settings.advertiseAddress == null ? settings.raftAddress : settings.advertiseAddress;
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
                ClusterFile.Past.NONE);
    }

    private static SortedMap<Long, String> addresses(List<Member> members) {
        SortedMap<Long, String> addresses = Ids.byId();
        members.forEach(member -> addresses.put(member.id(), member.address()));
        return addresses;
    }

    /** Which of the listed members this node is. */
    private Member self(List<Member> members) throws StartException {
        String own = own();
        for (Member member : members) {
            if (settings.id == 0 ? member.address().equals(own) : member.id() == settings.id) {
                return member;
            }
        }
        throw new StartException(
                StartException.Kind.CONTRADICTION,
                settings.id == 0
                        ? name("members") + ": none has the address " + own
                                + " of this node; correct it, or say which one by " + name("id")
                        : name("members") + ": none has the id " + Long.toUnsignedString(settings.id)
                                + " of this node");
    }

    private long random() {
        long value = world.random().nextLong();
        return value == 0 ? 1 : value;
    }

    /**
     * The first eight bytes of a digest over name and members, so that members started with other lists never meet. In
     * raft-rs's dialect, whose tickets name no cluster, over the name alone.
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

    /** What the nodes at these addresses speak, by the first of them that says anything. */
    private Dialect dialectOf(List<String> addresses, long deadlineNanos) throws StartException {
        String last = "nobody was asked";
        try (Caller caller = world.networks().caller(settings.channelCredentials)) {
            while (world.clock().nanoTime() - deadlineNanos < 0) {
                AtomicLong untrusted = new AtomicLong();
                CompletableFuture<Dialect> answer = StaggeredCalls.first(
                        worker,
                        addresses,
                        StaggeredCalls.STEP_NANOS,
                        address -> dialectAt(caller, address)
                                .whenComplete((dialect, error) ->
                                        untrusted.addAndGet(error != null && Calls.isUntrusted(error) ? 1 : 0)));
                Waits.duringStart(world.threads(), answer);
                try {
                    return answer.join();
                } catch (CompletionException e) {
                    if (e.getCause() instanceof IllegalArgumentException invalid) {
                        throw invalid;
                    }
                    last = Calls.text(e);
                }
                if (untrusted.get() == addresses.size()) {
                    throw new StartException(
                            StartException.Kind.REFUSED,
                            "the members " + addresses + " and this one do not accept each other's certificates: "
                                    + last);
                }
                CompletableFuture<Void> pause = new CompletableFuture<>();
                worker.schedule(() -> pause.complete(null), DIALECT_PAUSE_NANOS);
                Waits.duringStart(world.threads(), pause);
            }
        } catch (IllegalArgumentException e) {
            throw new StartException(StartException.Kind.UNREACHABLE, name("join") + ": " + e.getMessage(), e);
        }
        throw new StartException(
                StartException.Kind.UNREACHABLE, "none of the members " + addresses + " answers: " + last);
    }

    private static CompletableFuture<Dialect> dialectAt(Caller caller, String address) {
        return caller.call(address, CallKind.DIALECT, new byte[0], DIALECT_TIMEOUT)
                .thenApply(answer ->
                        new String(answer, StandardCharsets.UTF_8).equals(ClusterFile.dialectText(Dialect.RAFT_RS))
                                ? Dialect.RAFT_RS
                                : Dialect.NATIVE)
                .exceptionallyCompose(error -> Calls.is(CallException.Kind.UNKNOWN_METHOD, error)
                        ? CompletableFuture.completedFuture(Dialect.RAFT_RS)
                        : CompletableFuture.failedFuture(error));
    }

    private Ticket ticket(List<String> addresses, long incarnation, long deadlineNanos) throws StartException {
        String own = own();
        try (Caller caller = world.networks().caller(settings.channelCredentials)) {
            CompletableFuture<Ticket> ticket = RelayedRequest.begin(
                    caller,
                    worker,
                    world.clock(),
                    addresses,
                    new ReserveIdTask(settings.clusterName, own, incarnation),
                    deadlineNanos);
            Waits.duringStart(world.threads(), ticket);
            return ticket.join();
        } catch (CompletionException e) {
            @Nullable Throwable cause = e.getCause();
            if (cause instanceof StartException refused) {
                throw refused;
            }
            throw new IllegalStateException("no ticket", cause);
        }
    }
}
