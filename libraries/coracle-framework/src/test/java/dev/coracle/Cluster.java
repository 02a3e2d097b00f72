package dev.coracle;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Runs members in this process, on real files and the loopback interface. Their election timeout is two seconds, so that a
 * stall of the machine causes no election. The first member campaigns when it starts.
 */
public final class Cluster implements AutoCloseable {
    public static final Duration PATIENCE = Duration.ofSeconds(20);

    private final Path root;
    private final Map<String, Raft<String, Long, Journal>> running = new LinkedHashMap<>();
    private final Map<String, Journal> journals = new LinkedHashMap<>();
    private Consumer<RaftBuilder<String, Long, Journal>> settings = builder -> {};
    private boolean inMemory;
    private World world = World.real();

    public Cluster(Path root) {
        this.root = root;
    }

    /** Adds settings for all that are started from now on. */
    public Cluster with(Consumer<RaftBuilder<String, Long, Journal>> more) {
        settings = settings.andThen(more);
        return this;
    }

    /** Sets an election timeout of 0.4 seconds for members that start later, for tests that wait for timeouts. */
    public Cluster withShortElectionTimeout() {
        return with(builder -> builder.electionTicks(10));
    }

    /** Has all that are started from now on keep nothing. */
    Cluster inMemory() {
        inMemory = true;
        return this;
    }

    /** Has all that are started from now on run in another world. */
    public void in(World newWorld) {
        world = newWorld;
    }

    public RaftBuilder<String, Long, Journal> builder(String name) {
        Journal journal = new Journal();
        journals.put(name, journal);
        RaftBuilder<String, Long, Journal> builder = Raft.builder(journal, Codec.utf8(), Codec.int64())
                .raftAddress(Ports.address())
                .tickInterval(Duration.ofMillis(40))
                .electionTicks(50)
                .requestTimeout(PATIENCE)
                .segmentBytes(64 << 10);
        if (inMemory) {
            builder.inMemory();
        } else {
            builder.dataDirectory(root.resolve(name));
        }
        settings.accept(builder);
        return builder;
    }

    public Raft<String, Long, Journal> start(String name, Consumer<RaftBuilder<String, Long, Journal>> more)
            throws StartException, StorageException {
        RaftBuilder<String, Long, Journal> builder = builder(name);
        more.accept(builder);
        Raft<String, Long, Journal> raft = builder.start(world);
        running.put(name, raft);
        return raft;
    }

    public Raft<String, Long, Journal> start(String name) throws StartException, StorageException {
        return start(name, builder -> {});
    }

    /** Starts first members named a, b, c and so on, with ids from 1. */
    public List<Raft<String, Long, Journal>> startListed(List<Member> members) throws StartException, StorageException {
        List<Raft<String, Long, Journal>> started = new ArrayList<>();
        for (Member member : members) {
            started.add(startListed(member, members));
        }
        return started;
    }

    public Raft<String, Long, Journal> startListed(Member me, List<Member> members)
            throws StartException, StorageException {
        return start(
                nameOf(me.id()), builder -> builder.raftAddress(me.address()).members(members));
    }

    public static String nameOf(long id) {
        return String.valueOf((char) ('a' + id - 1));
    }

    public Path directory(String name) {
        return root.resolve(name);
    }

    public Raft<String, Long, Journal> get(String name) {
        return running.get(name);
    }

    public Journal journal(String name) {
        return journals.get(name);
    }

    public void stop(String name) {
        running.remove(name).close();
    }

    /** Voters with ids from 1 and free addresses. */
    public static List<Member> listed(int count) {
        List<Member> members = new ArrayList<>();
        for (String address : freeAddresses(count)) {
            members.add(Member.voter(members.size() + 1, address));
        }
        return members;
    }

    public static List<String> freeAddresses(int count) {
        return Ports.addresses(count);
    }

    public static Raft<String, Long, Journal> leaderOf(List<Raft<String, Long, Journal>> rafts) {
        AtomicReference<Raft<String, Long, Journal>> leader = new AtomicReference<>();
        Await.until("a leader", () -> {
            rafts.stream()
                    .filter(raft -> raft.leader().map(Member::id).orElse(0L) == raft.id())
                    .findFirst()
                    .ifPresent(leader::set);
            return leader.get() != null;
        });
        return leader.get();
    }

    /** Makes a member lead, however often that must be tried: it may be behind, or the machine slow. */
    public static void handOver(Raft<String, Long, Journal> by, long id) {
        Await.until("node " + id + " leads", () -> {
            try {
                by.transferLeadership(id).join();
                return true;
            } catch (CompletionException e) {
                return false;
            }
        });
    }

    public static List<String> lines(Raft<String, Long, Journal> raft) {
        return raft.read(Journal::lines).join();
    }

    @Override
    public void close() {
        running.values().forEach(Raft::close);
    }
}
