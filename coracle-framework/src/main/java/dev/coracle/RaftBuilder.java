package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.internal.application.GuardedObserver;
import dev.coracle.internal.application.GuardedRequestObserver;
import dev.coracle.internal.base.HostAndPort;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.process.ProcessEngine;
import dev.coracle.internal.settings.EntryName;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.TopicPublisher;
import dev.coracle.internal.settings.UnusedSettings;
import dev.coracle.internal.world.RealThreads;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects how a member is to run, and starts it. Only {@link #raftAddress} and {@link #dataDirectory}, or else {@link
 * #inMemory}, have no default.
 *
 * <p>The start mode, {@link #bootstrap}, {@link #join}, {@link #members} or {@link #founders}, counts once: a directory that holds a node
 * already continues as that node, with the id, the cluster and the members that it knows. What contradicts them is a
 * {@link StartException}.
 *
 * @param <C> the commands
 * @param <R> the results
 * @param <S> the state machine
 */
public final class RaftBuilder<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final Settings<C, R, S> settings;

    RaftBuilder(S machine, Codec<C> commands, Codec<R> results) {
        this(new Settings<>(
                Objects.requireNonNull(machine, "machine"),
                Objects.requireNonNull(commands, "commands"),
                Objects.requireNonNull(results, "results")));
        settings.stateCodec = stateCodecOf(machine);
    }

    /** The codec of a machine's snapshots; null unless the machine reveals it. */
    static @Nullable Codec<?> stateCodecOf(StateMachine<?, ?> machine) {
        return machine instanceof ValueStateMachine<?, ?, ?> values ? values.codec() : null;
    }

    /** Validates values and writes them into {@code settings}, also for the builders of hosts and group types. */
    RaftBuilder(Settings<C, R, S> settings) {
        this.settings = settings;
    }

    /**
     * How texts of exceptions call the settings, for programs whose users know them by other names: as options of a command
     * line, or as keys of a file. The function gets the name of a method of this builder, {@code dataDirectory} for example,
     * and should be set before the others. By default it returns what it gets.
     */
    public RaftBuilder<C, R, S> settingNames(UnaryOperator<String> value) {
        settings.names = Objects.requireNonNull(value, "settingNames");
        return this;
    }

    /** The address to listen on, {@code host:port}; an IPv6 address in brackets; port 0 lets the system pick one. */
    public RaftBuilder<C, R, S> raftAddress(String value) {
        settings.raftAddress = Objects.requireNonNull(value, "raftAddress");
        return this;
    }

    /**
     * The address that the other members use, where it is not the one to listen on. By default {@link #raftAddress} with
     * the port that was bound.
     */
    public RaftBuilder<C, R, S> advertiseAddress(String value) {
        settings.advertiseAddress = Objects.requireNonNull(value, "advertiseAddress");
        return this;
    }

    /** Where the node keeps its log, snapshots and identity. Created if it is not there. One node a directory. */
    public RaftBuilder<C, R, S> dataDirectory(Path value) {
        settings.dataDirectory = Objects.requireNonNull(value, "dataDirectory");
        return this;
    }

    /**
     * Keeps log, snapshots and identity in memory, instead of in a {@link #dataDirectory}: for tests, caches and examples.
     * What is acknowledged is in the memory of a majority of the members and nowhere else, so <b>the cluster is lost once
     * half of them have stopped</b> without others in their place.
     *
     * <p>A member that is started again is a new one, whatever it was before, as with an emptied directory. With {@link
     * #join} it gets a new id, and the one before stays a member that is down until it is removed, or has left before it
     * stopped. With {@link #members} it is refused, as long as the others know the one before, and must join instead.
     *
     * <p>The log takes four times {@link #snapshotBytes} and 256 MiB at most, and requests are refused as {@link
     * RaftException.Kind#NO_SPACE} from three quarters of that on; the two newest snapshots are kept beside it.
     */
    public RaftBuilder<C, R, S> inMemory() {
        settings.inMemory = true;
        return this;
    }

    /**
     * Keeps the log in another store than etcd's files, in the folder {@code log} of the data directory; snapshots stay
     * files. A directory keeps the kind of store that it was begun with.
     */
    public RaftBuilder<C, R, S> logStore(LogStoreFactory value) {
        settings.logStore = Objects.requireNonNull(value, "logStore");
        return this;
    }

    /** An empty directory becomes the only member of a new cluster, and leads it at once. This is the default. */
    public RaftBuilder<C, R, S> bootstrap() {
        return bootstrap(new String[0]);
    }

    /**
     * The same, after a question to others: if a node at one of these addresses has a cluster already, an empty directory
     * joins it. So the founder of a cluster can be started with the same arguments after its disk was lost, and begins no
     * second cluster, as long as one of its companions answers.
     *
     * @param companionAddresses where other members listen, or will; this one's own address does no harm
     */
    public RaftBuilder<C, R, S> bootstrap(String... companionAddresses) {
        settings.mode = new Settings.Mode.Create(List.of(companionAddresses));
        return this;
    }

    /**
     * An empty directory becomes a new member of the cluster that the nodes at these addresses belong to, with an id
     * that the cluster gives it. One address that answers is enough. So does a directory whose node has left.
     *
     * <p>The member takes part as a learner first, and votes when it has caught up. If that is not done when the time of
     * the start is over, the start returns all the same and the rest follows by itself, after a restart too.
     * The same holds, sooner, while a voter is down or lags; {@link RaftStatus#warnings} then names that voter.
     */
    public RaftBuilder<C, R, S> join(String... memberAddresses) {
        if (memberAddresses.length == 0) {
            throw new IllegalArgumentException(settings.name("join") + ": give the address of at least one member");
        }
        settings.mode = new Settings.Mode.Join(List.of(memberAddresses));
        return this;
    }

    /**
     * With {@link #join}: the new member takes the place of another one that does not come back, which is
     * removed by the rules of {@link Raft#change}. A member that joins at the address of another one takes its place
     * unasked. Without effect on a directory that is a member already.
     *
     * @param memberId the id of the member that is lost
     */
    public RaftBuilder<C, R, S> replaces(long memberId) {
        settings.require(memberId != 0, "replaces", memberId, "must not be 0");
        settings.replaces = memberId;
        return this;
    }

    /**
     * With {@link #join}: whether the new member stays a learner, which gets the log, answers reads and does not vote, until
     * it is promoted by {@link Raft#change}. Without effect on a directory that is a member already. Default false.
     */
    public RaftBuilder<C, R, S> learner(boolean value) {
        settings.learner = value;
        return this;
    }

    /**
     * How much this member is to lead, compared with the others: a member votes for no candidate of a lower priority whose
     * log is not longer than its own. No leader is replaced for it, and it does not count in a transfer or while this
     * member could not serve as a leader. Default 0, for each member its own.
     */
    public RaftBuilder<C, R, S> priority(long value) {
        settings.priority = value;
        return this;
    }

    /**
     * An empty directory becomes one of the first members of a new cluster. Every first member is started with the same
     * list. This one is the member whose address is {@link #advertiseAddress}, or the one that {@link #id} names.
     *
     * <p>At the first start the node waits with its vote until a majority of the others confirms that they do not know its
     * id with another data directory, which takes all members of a list of three: a member whose directory was lost must not
     * vote again under its old id (it could have voted already).
     *
     * @param members at least one voter; ids and addresses differ; at most one {@link Member.Role#LEADER}
     */
    public RaftBuilder<C, R, S> members(List<Member> members) {
        String name = settings.name("members");
        Set<Long> ids = new HashSet<>();
        Set<String> addresses = new HashSet<>();
        int leaders = 0;
        int learners = 0;
        for (Member member : members) {
            HostAndPort.require(name, member.address(), 1);
            if (!ids.add(member.id())) {
                throw new IllegalArgumentException(
                        name + ": the id " + Long.toUnsignedString(member.id()) + " is there twice");
            }
            if (!addresses.add(member.address())) {
                throw new IllegalArgumentException(name + ": the address " + member.address() + " is there twice");
            }
            leaders += member.role() == Member.Role.LEADER ? 1 : 0;
            learners += member.role() == Member.Role.LEARNER ? 1 : 0;
        }
        if (learners == members.size()) {
            throw new IllegalArgumentException(name + ": there must be at least one voter");
        }
        if (leaders > 1) {
            throw new IllegalArgumentException(name + ": " + leaders + " have the role LEADER, at most one may");
        }
        List<Member> sorted = new ArrayList<>(members);
        sorted.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
        settings.mode = new Settings.Mode.Listed(List.copyOf(sorted));
        return this;
    }

    /**
     * One setting for all members, whenever they start and whatever their directories hold, as the pods of a StatefulSet need
     * it. An empty directory asks these addresses, and:
     *
     * <ul>
     *   <li>joins their cluster with a new id if there is one, which needs a majority of its voters. It takes the place of a
     *       member that had its address, so a member whose directory was lost replaces itself. So does one that was removed;
     *   <li>founds a cluster with the others if its {@link #advertiseAddress} is in the list, and <b>all</b> of them have
     *       answered for one {@link #requestTimeout} that they are empty;
     *   <li>otherwise waits, <b>without a time limit</b>, and logs for whom. An interrupt ends the wait.
     * </ul>
     *
     * <p>If the addresses are {@code NAME-0}, {@code NAME-1} and so on with the same domain and port, the next six such names
     * are asked too, so that later members are found when all founders have lost their directories. Native dialect only.
     *
     * @param addresses of the first members, usually three, in any order; the same on all members, also on later ones
     */
    public RaftBuilder<C, R, S> founders(String... addresses) {
        String name = settings.name("founders");
        if (addresses.length == 0) {
            throw new IllegalArgumentException(name + ": give the address of at least one member");
        }
        Set<String> sorted = new TreeSet<>();
        for (String address : addresses) {
            HostAndPort.require(name, address, 1);
            if (!sorted.add(address)) {
                throw new IllegalArgumentException(name + ": the address " + address + " is there twice");
            }
        }
        settings.mode = new Settings.Mode.Founders(List.copyOf(sorted));
        return this;
    }

    /** Which of {@link #members} this node is, where its address does not tell. Not 0. */
    public RaftBuilder<C, R, S> id(long value) {
        settings.require(value != 0, "id", value, "must not be 0");
        settings.id = value;
        return this;
    }

    /**
     * Whose bytes a new cluster speaks, for good. {@link Dialect#NATIVE} by default; {@link Dialect#RAFT_RS} makes it one
     * that nodes of raftify can be members of, which lacks what is said in the guide on mixed clusters. A node that joins
     * learns it from the members, and is refused if it is another than what is given here. {@link Dialect#ETCD} is not
     * run by the framework.
     */
    public RaftBuilder<C, R, S> dialect(Dialect value) {
        settings.require(value != Dialect.ETCD, "dialect", value, "must be NATIVE or RAFT_RS");
        settings.dialect = value;
        return this;
    }

    /** The name of the cluster, the same on all members: nodes of another cluster are refused. Default "default". */
    public RaftBuilder<C, R, S> clusterName(String value) {
        settings.require(
                !value.isBlank() && value.length() <= 200 && value.chars().noneMatch(Character::isISOControl),
                "clusterName",
                '"' + value + '"',
                "must be 1 to 200 characters, not blank, without control characters");
        settings.clusterName = value;
        return this;
    }

    /**
     * What the cluster runs: joiners, clients and data directories of another kind are refused. Default {@link
     * ClusterKind#APPLICATION}, which keeps stores out but not other applications.
     */
    public RaftBuilder<C, R, S> kind(ClusterKind value) {
        settings.kind = Objects.requireNonNull(value, "kind").toString();
        settings.storeOverrides = settings.storeOverrides.with("kind");
        return this;
    }

    /** How long a request may take that names no time of its own. Greater than 0, default 5 s. */
    public RaftBuilder<C, R, S> requestTimeout(Duration value) {
        settings.requestTimeout = positive("requestTimeout", value);
        return this;
    }

    /** The length of a tick, the unit of elections and heartbeats. Greater than 0, default 100 ms; the same everywhere. */
    public RaftBuilder<C, R, S> tickInterval(Duration value) {
        settings.tickInterval = positive("tickInterval", value);
        return this;
    }

    /** How many ticks a follower waits for its leader. More than {@link #heartbeatTicks}, default 10. */
    public RaftBuilder<C, R, S> electionTicks(int value) {
        settings.electionTicks = value;
        return this;
    }

    /** How many ticks lie between two heartbeats. Greater than 0, default 1. */
    public RaftBuilder<C, R, S> heartbeatTicks(int value) {
        settings.heartbeatTicks = value;
        return this;
    }

    /**
     * After how many entries a snapshot is taken. Greater than 0. A value that is set counts exactly. The default is 50,000,
     * or 250,000 for a {@link DiskStateMachine}. Once a snapshot writes more than 4 MiB, the default also waits until the log
     * has grown by half as much: a state that grows would be written again and again otherwise.
     */
    public RaftBuilder<C, R, S> snapshotEntries(long value) {
        settings.require(value > 0, "snapshotEntries", value, "must be greater than 0");
        settings.snapshotEntries = value;
        return this;
    }

    /**
     * After how many bytes of entries a snapshot is taken, as {@link #snapshotEntries} says, too. Greater than 0, default
     * 64 MiB.
     */
    public RaftBuilder<C, R, S> snapshotBytes(long value) {
        settings.require(value > 0, "snapshotBytes", value, "must be greater than 0");
        settings.snapshotBytes = value;
        settings.snapshotBytesGiven = true;
        return this;
    }

    /**
     * How long after a snapshot the next one is taken, if anything was applied since; zero for no such limit. Not
     * negative, at most 365 days, default zero: the two limits above bound the log and how long a restart takes.
     */
    public RaftBuilder<C, R, S> snapshotInterval(Duration value) {
        settings.require(
                !value.isNegative() && value.compareTo(Duration.ofDays(365)) <= 0,
                "snapshotInterval",
                value,
                "must not be negative and at most 365 days");
        settings.snapshotInterval = value;
        return this;
    }

    /**
     * Whether there may be members of versions before client sessions, or this one may have to go back to such a version.
     * Then snapshots are written as those versions read them, unless there are sessions already, and a leader opens no
     * session. Such snapshots carry no hash of what was applied: members that have restarted from one are not compared with
     * others over what came before. No released version needs this; default false.
     */
    public RaftBuilder<C, R, S> olderMembers(boolean value) {
        settings.olderMembers = value;
        return this;
    }

    /**
     * The application's version. Raise it with each release that adds or changes commands, see {@link #commandVersion}. Not
     * negative; default 0, which is also the version of members whose Coracle does not have this setting.
     */
    public RaftBuilder<C, R, S> applicationVersion(int value) {
        settings.require(value >= 0, "applicationVersion", value, "must not be negative");
        settings.applicationVersion = value;
        return this;
    }

    /**
     * Tells which {@link #applicationVersion} a command needs; by default 0, which every member has. Until all members run
     * that version and answer, the command fails as {@link RaftException.Kind#REFUSED} with {@link
     * RaftException.Certainty#RETRY}. Before the first such command is accepted, the cluster begins to require its version
     * for good: older members can neither start nor join. The function must be fast and thread-safe. Native dialect only.
     */
    public RaftBuilder<C, R, S> commandVersion(ToIntFunction<? super C> value) {
        settings.commandVersion = Objects.requireNonNull(value, "commandVersion");
        return this;
    }

    /**
     * Tells which {@linkplain MemberReport#formatLevel level of Coracle} a command needs, for commands that were introduced
     * together with a Coracle release instead of an {@link #applicationVersion}; by default 0. A command of level 2 is refused
     * while a member was last seen with level 1, and does not prevent a rollback. Higher levels work like {@link
     * #commandVersion}. The number 4 stands for level 3 with a {@link DiskStateMachine} on every member; level 5 asks for no
     * kind of machine.
     */
    public RaftBuilder<C, R, S> commandLevel(ToIntFunction<? super C> value) {
        settings.commandLevel = Objects.requireNonNull(value, "commandLevel");
        return this;
    }

    /**
     * How many entries before a snapshot are kept for members that are a little behind, within {@link #snapshotBytes}. Not
     * negative; the default is 5,000, and no limit for a {@link DiskStateMachine}. While its disk has room, a leader also keeps
     * what follows a snapshot until the receiver has caught up and, for a {@code DiskStateMachine}, what any member lacks, up
     * to the size of the state.
     */
    public RaftBuilder<C, R, S> catchUpEntries(int value) {
        settings.require(value >= 0, "catchUpEntries", value, "must not be negative");
        settings.catchUpEntries = value;
        settings.catchUpEntriesGiven = true;
        return this;
    }

    /**
     * How many snapshots may be on their way to other members at once, and how many on their way to this one. Greater
     * than 0, default 4; further ones wait.
     */
    public RaftBuilder<C, R, S> maxSnapshotTransfers(int value) {
        settings.require(value > 0, "maxSnapshotTransfers", value, "must be greater than 0");
        settings.maxSnapshotTransfers = value;
        return this;
    }

    /**
     * How many bytes of snapshots may leave in a second, and how many may arrive. At least 1 MiB and at most 1 TiB, or 0
     * for no limit; default 100 MiB, which leaves other messages their room on a line of a gigabit.
     */
    public RaftBuilder<C, R, S> snapshotBytesPerSecond(long value) {
        settings.require(
                value == 0 || (value >= 1 << 20 && value <= 1L << 40),
                "snapshotBytesPerSecond",
                value,
                "must be 0, for no limit, or from " + (1 << 20) + " to " + (1L << 40));
        settings.snapshotBytesPerSecond = value;
        return this;
    }

    /** The size of the files of etcd's kind of log, in bytes. At least 4,096, default 64,000,000. */
    public RaftBuilder<C, R, S> segmentBytes(int value) {
        settings.require(value >= 4_096, "segmentBytes", value, "must be at least 4096");
        settings.segmentBytes = value;
        return this;
    }

    /** How large a command may be, in bytes. From 1 to 8 MiB, default 1 MiB; the same on all members. */
    public RaftBuilder<C, R, S> maxEntryBytes(int value) {
        settings.require(value > 0 && value <= 8 << 20, "maxEntryBytes", value, "must be from 1 to " + (8 << 20));
        settings.maxEntryBytes = value;
        settings.storeOverrides = settings.storeOverrides.with("maxEntryBytes");
        return this;
    }

    /**
     * How many bytes of requests may be under way on this member, each counting its command and about a hundred bytes
     * besides; more are refused as {@link RaftException.Kind#OVERLOADED}. Default 64 MiB, of which requests from other
     * processes take at most an eighth of the heap.
     */
    public RaftBuilder<C, R, S> maxPendingBytes(long value) {
        settings.require(value > 0, "maxPendingBytes", value, "must be greater than 0");
        settings.maxPendingBytes = value;
        settings.reservedRequestBytes = value;
        return this;
    }

    /** Whether {@link Raft#query} sends a query to a second leader, as {@link RaftClient.Builder#repeatLostQueries}. Default true. */
    public RaftBuilder<C, R, S> repeatLostQueries(boolean value) {
        settings.repeatLostQueries = value;
        return this;
    }

    /**
     * Whether an empty directory is refused. For supervisors to set after a node's first start, so that a volume that was
     * not mounted does not look like a new node. Default false.
     */
    public RaftBuilder<C, R, S> requireData(boolean value) {
        settings.requireData = value;
        return this;
    }

    /**
     * Releases a founder that has stopped because another cluster of the same name expects a member at its address, which is
     * what happens after a founder's directory was emptied. Set it only if the founder's own cluster is the right one. One
     * start with it releases the directory permanently; a member {@link #inMemory} needs it at each start.
     *
     * @param clusterId the other cluster's id, as the error names it
     */
    public RaftBuilder<C, R, S> ignoreCluster(String clusterId) {
        settings.require(
                clusterId.matches("\\p{XDigit}{1,16}"),
                "ignoreCluster",
                '"' + clusterId + '"',
                "must be the cluster id that the error names: 1 to 16 hexadecimal digits");
        settings.ignoreCluster = Long.parseUnsignedLong(clusterId, 16);
        return this;
    }

    /**
     * Skips a command that stops the state machine: it counts as refused, and is not even decoded. Use it only for an entry
     * that no member has applied, and set it on every member, also on later ones; members that disagree stop as diverged.
     * May be called several times. Has no effect on an entry without a command. A member of another cluster does not start.
     *
     * @param entry {@code CLUSTER:INDEX}, as the text of the {@link StopReason} names it
     */
    public RaftBuilder<C, R, S> skipEntry(String entry) {
        EntryName parsed = EntryName.parse(settings.name("skipEntry"), Objects.requireNonNull(entry, "skipEntry"));
        settings.skippedEntries = Stream.concat(settings.skippedEntries.stream(), Stream.of(parsed))
                .toList();
        return this;
    }

    /**
     * Refuses commands before they enter the log, for what can be said of a command without the state: the check throws a
     * {@link CommandRefusedException}. It runs on the thread that proposes, and again on the leader for commands that come from
     * elsewhere, so any number of threads call it at once. Anything else that it throws fails that request alone. By default
     * no command is refused.
     */
    public RaftBuilder<C, R, S> commandCheck(Consumer<? super C> value) {
        settings.commandCheck = Objects.requireNonNull(value, "commandCheck");
        settings.storeOverrides = settings.storeOverrides.with("commandCheck");
        return this;
    }

    /**
     * Publishes the events of a topic while this member leads. Every member needs one for each topic: the events of a topic without
     * one wait, and are a warning.
     *
     * @throws IllegalArgumentException if the topic has a publisher already
     */
    public <T> RaftBuilder<C, R, S> publisher(Topic<T> topic, Publisher<T> publisher) {
        Map<String, TopicPublisher<?>> all = new TreeMap<>(settings.publishers);
        TopicPublisher<?> earlier =
                all.put(topic.name(), new TopicPublisher<>(topic, Objects.requireNonNull(publisher, "publisher")));
        settings.require(
                earlier == null,
                "publisher",
                '"' + topic.name() + '"',
                "has one already; give each topic one publisher");
        settings.publishers = Collections.unmodifiableMap(all);
        return this;
    }

    /**
     * The {@link #applicationVersion} in which the machine became an {@link ActiveStateMachine}. Its effects begin when all members
     * have that version, and older ones can neither start nor join from then on. Keep the value in later versions. The default, 0,
     * is for an application that has always had effects.
     */
    public RaftBuilder<C, R, S> effectsSince(int value) {
        settings.require(value >= 0, "effectsSince", value, "must not be negative");
        settings.effectsSince = value;
        return this;
    }

    /**
     * How much of the heap the pending events and messages may take, and as much again the timers, and the keys. Beyond it the leader
     * refuses commands, or new keys, as {@link RaftException.Kind#OVERLOADED}. Each counts with 100 to 300 bytes beside its content.
     * Greater than 0; by default an eighth of the heap.
     */
    public RaftBuilder<C, R, S> maxEffectBytes(long value) {
        settings.require(value > 0, "maxEffectBytes", value, "must be greater than 0");
        settings.maxEffectBytes = value;
        return this;
    }

    /**
     * Tells which commands never emit, send or schedule; they may cancel. The leader takes them although the events, messages or timers
     * are at {@link #maxEffectBytes}. A new {@linkplain Once key} still needs room among the keys. Must be fast and thread-safe. By
     * default it is true of no command.
     *
     * <p>If such a command adds effects after all, they count as usual. Once a full group has grown by another half of its limit, it
     * refuses these commands too.
     */
    public RaftBuilder<C, R, S> addsNoEffects(Predicate<? super C> value) {
        settings.addsNoEffects = Objects.requireNonNull(value, "addsNoEffects");
        return this;
    }

    /** How long a {@linkplain Once key} is kept, by the leader's clock. From a millisecond to 365 days, default 10 minutes. */
    public RaftBuilder<C, R, S> keepKeys(Duration value) {
        settings.require(
                value.compareTo(Duration.ofMillis(1)) >= 0 && value.compareTo(Duration.ofDays(365)) <= 0,
                "keepKeys",
                value,
                "must be from a millisecond to 365 days");
        settings.keepKeys = value;
        settings.keepKeysGiven = true;
        return this;
    }

    /** Hears of leadership, of the members and of this member's end. May be called several times, for several listeners. */
    public RaftBuilder<C, R, S> listener(RaftListener value) {
        settings.listeners.add(Objects.requireNonNull(value, "listener"));
        return this;
    }

    /**
     * Whether the process may end while the member runs. By default it may, as all threads of the member are daemons; with
     * {@code false} the process lives until the member has stopped. It has no effect in a {@link World} with threads of its own.
     */
    public RaftBuilder<C, R, S> daemonThreads(boolean value) {
        settings.daemonThreads = value;
        return this;
    }

    /**
     * Where the callbacks of requests' futures run; by default on Coracle's own threads, not on the common pool. The executor
     * may be direct or busy: that delays callbacks and the futures derived from them, but no request. A callback that it
     * rejects runs on Coracle's threads. A thread that adds a callback to a future that is done runs that future's callbacks
     * itself. The member does not shut the executor down.
     */
    public RaftBuilder<C, R, S> callbackExecutor(Executor value) {
        settings.callbackExecutor = Objects.requireNonNull(value, "callbackExecutor");
        settings.storeOverrides = settings.storeOverrides.with("callbackExecutor");
        return this;
    }

    /**
     * Names the codec with which the state machine writes its snapshots, so that a forbidden change of its {@link
     * Codec#records records} is refused at the start. The codec of a {@link ValueStateMachine} is known without this.
     */
    public RaftBuilder<C, R, S> stateCodec(Codec<?> value) {
        settings.stateCodec = Objects.requireNonNull(value, "stateCodec");
        return this;
    }

    /**
     * Allows a start that was refused because the types of {@link Codec#records} have changed. Nothing is converted, so set it
     * only if no log, snapshot or other member has a value that is affected. One start of each member with it is enough.
     *
     * @param shapeId the id of the new types, as the error names it; it allows no other types
     */
    public RaftBuilder<C, R, S> acceptCodecShape(String shapeId) {
        settings.require(
                shapeId.matches("shape-[0-9a-f]{8}"),
                "acceptCodecShape",
                '"' + shapeId + '"',
                "must be the id that the error names, such as shape-1a2b3c4d");
        settings.acceptCodecShape = shapeId;
        return this;
    }

    /** Prints commands in log lines of level debug; without it only their size is printed. */
    public RaftBuilder<C, R, S> formatter(EntryFormatter<C> value) {
        settings.formatter = Objects.requireNonNull(value, "formatter");
        return this;
    }

    /**
     * Prints the state on one line, in log lines of level debug, when a snapshot of it is taken or restored. Called on the
     * applier's thread, so it must be quick; without it no part of the state is printed.
     */
    public RaftBuilder<C, R, S> snapshotFormatter(Function<? super S, String> value) {
        settings.snapshotFormatter = Objects.requireNonNull(value, "snapshotFormatter");
        return this;
    }

    /**
     * Hears what the log and the snapshots do on the disk, for metrics; on their threads, so it must return at once. If it
     * throws, the member logs the first failure and continues.
     */
    public RaftBuilder<C, R, S> storageObserver(StorageObserver value) {
        settings.storageObserver = new GuardedObserver(Objects.requireNonNull(value, "storageObserver"));
        return this;
    }

    /** Hears of each command, query and read that is made through this member, for traces. By default nobody does. */
    public RaftBuilder<C, R, S> requestObserver(RequestObserver value) {
        settings.requestObserver = new GuardedRequestObserver(value);
        return this;
    }

    /** That observer, for a library such as the store, which reports several requests as one. */
    public Optional<RequestObserver> requestObserver() {
        return Optional.ofNullable(settings.requestObserver);
    }

    /** Encrypts everything between the members; by default nothing is. With client certificates asked for, both ways. */
    public RaftBuilder<C, R, S> tls(ServerCredentials server, ChannelCredentials channel) {
        settings.serverCredentials = Objects.requireNonNull(server, "server");
        settings.channelCredentials = Objects.requireNonNull(channel, "channel");
        return this;
    }

    /** Encrypts everything between the members, each of which proves by a certificate who it is. By default nothing is. */
    public RaftBuilder<C, R, S> tls(TlsFiles files) {
        return tls(files.server(), files.channel());
    }

    /**
     * Whether others may do with {@link #tls} only what their certificates say. A URI among a certificate's alternative names
     * gives the role: {@code coracle:client} for commands and queries, {@code coracle:administrator} for these and the care of
     * the cluster, {@code coracle:member} for all. A member's certificate also has the host of the member's address among its
     * names, or the member's id, as {@code coracle:member/3}. By default, each certificate that is accepted may do all.
     */
    public RaftBuilder<C, R, S> certificateRoles(boolean value) {
        settings.certificateRoles = value;
        return this;
    }

    /**
     * Starts the member. Returns when it has restored its newest snapshot and takes requests; there need not be a leader
     * yet. With {@link #join} that is when the cluster has taken it in, for which there are six times {@link
     * #requestTimeout}. With {@link #members} each of the others is asked once before, and what is missing then is
     * waited for afterwards: requests fail for want of a leader until enough of the others are there. With {@link
     * #founders} an empty directory first waits until it can found or join a cluster, however long that takes.
     *
     * @throws IllegalArgumentException if a value breaks a rule, naming the field, the value and the rule
     * @throws StartException if the member may not or cannot start
     * @throws StorageException if the disk fails, or what is on it is damaged
     */
    public Raft<C, R, S> start() throws StartException, StorageException {
        return start(World.real());
    }

    /**
     * Starts the member in a world of somebody else's making, a simulated one for example; otherwise as {@link #start()}.
     *
     * @throws IllegalArgumentException if a value breaks a rule, naming the field, the value and the rule
     * @throws StartException if the member may not or cannot start
     * @throws StorageException if the disk fails, or what is on it is damaged
     */
    public Raft<C, R, S> start(World world) throws StartException, StorageException {
        return start(world, settings.machine);
    }

    /**
     * The same with an observer between the node and the state machine: commands, snapshots and restores go to {@code
     * observer}, which passes them on. Queries see the state machine itself. The observer of a {@link DiskStateMachine} must
     * be one too, or open and close the machine itself.
     */
    public Raft<C, R, S> start(World world, StateMachine<C, R> observer) throws StartException, StorageException {
        Settings<C, R, S> checked = settings.copy();
        checked.applied = observer;
        checked.check();
        UnusedSettings.log(UnusedSettings.ofMember(checked));
        if (checked.isOnDisk() || checked.hasEffects()) {
            // It must not adopt the dialect of a cluster that it joins.
            checked.dialect = Dialect.NATIVE;
        }
        return running(ProcessEngine.start(checked, world).root(), world);
    }

    /** Wraps a root group that has started, and keeps the process alive for it if its settings say so. */
    static <C, R extends @Nullable Object, S extends StateMachine<C, R>> Raft<C, R, S> running(
            GroupEngine<C, R, S> root, World world) {
        Raft<C, R, S> started = new Raft<>(root, false);
        if (!root.settings().daemonThreads && world.threads() instanceof RealThreads) {
            // One thread that is no daemon keeps the process; those that work need not be changed for it.
            world.threads().runToEnd("coracle-" + Long.toUnsignedString(started.id()), started.engine()::awaitStopped);
        }
        return started;
    }

    private Duration positive(String field, Duration value) {
        settings.require(
                value.compareTo(Duration.ZERO) > 0 && value.compareTo(Duration.ofDays(1)) <= 0,
                field,
                value,
                "must be greater than 0 and at most a day");
        return value;
    }
}
