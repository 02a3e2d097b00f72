package dev.coracle.race.groups;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.coracle.GroupStatus;
import dev.coracle.Member;
import dev.coracle.Proposer;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.race.Daemon;
import dev.coracle.race.Load;
import dev.coracle.race.Meter;
import dev.coracle.race.Node;
import dev.coracle.race.Sample;
import dev.coracle.race.Site;
import dev.coracle.race.Trial;
import dev.coracle.race.store.Service;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/** A process of {@code race groups}: one host or all three. Like a {@link Trial}, it answers each order with a line. */
final class HostProcess implements StorageObserver {
    /** The first word of an order. */
    enum Verb {
        /** Waits until every group has a leader other than the host whose id follows. */
        AWAIT_LEADERS,
        /** Sends commands to the leaders, with so many in flight for so many milliseconds. Gives a {@link Sample}. */
        PROPOSE,
        /** The same through any host, to as many of the groups as the third number says. */
        PROPOSE_ANYWHERE,
        /** The same with queries. */
        QUERY_ANYWHERE,
        /** Gives the number of syncs so far, of all hosts in the process. */
        SYNCS,
        /** Gives the sum of the groups' terms, which every election raises. */
        TERMS,
        /** Gives the number of Java threads. */
        THREADS,
        /** Gives the number of file descriptors that the hosts have open. */
        DESCRIPTORS,
        /** Gives the milliseconds that the JVM has spent compiling. */
        COMPILING,
        /** Gives the bytes on the heap after a collection. */
        HEAP
    }

    private static final int POLL_MILLIS = 10;

    /** By number, if the process has all hosts. */
    private final List<RaftHost> hosts = new ArrayList<>();

    private final LongAdder syncs = new LongAdder();

    /** The descriptors of the JVM itself, and of the jars of all contestants. */
    private final long otherDescriptors;

    private HostProcess() {
        // The search for a missing resource opens every jar.
        URL unused = ClassLoader.getSystemResource("missing");
        otherDescriptors = openDescriptors();
    }

    private static long openDescriptors() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }

    /**
     * Starts the hosts and carries out orders.
     *
     * @param arguments the hosts' numbers, separated by commas; the number of groups; and the site
     */
    public static void main(String[] arguments) throws InterruptedException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> Trial.fail(failure));
        BlockingQueue<String> orders = Trial.readOrders();
        int groups = Integer.parseInt(arguments[1]);
        Site site = Site.parse(Arrays.asList(arguments).subList(2, arguments.length));
        HostProcess process = new HostProcess();
        // All at once, since a first start waits for a majority.
        List<CompletableFuture<RaftHost>> starts = Arrays.stream(arguments[0].split(",", -1))
                .map(number -> CompletableFuture.supplyAsync(
                        () -> process.start(Integer.parseInt(number), groups, site),
                        task -> Daemon.start("race-start-" + number, task::run)))
                .toList();
        starts.forEach(start -> process.hosts.add(start.join()));
        while (true) {
            Trial.answer(String.valueOf(process.carryOut(orders.take().split(" ", -1))));
        }
    }

    private RaftHost start(int number, int groups, Site site) {
        try {
            return RaftHost.builder()
                    .raftAddress(site.address(number))
                    .dataDirectory(site.folder().resolve("host-" + number))
                    .members(IntStream.range(0, Node.COUNT)
                            .mapToObj(node -> Member.voter(node + 1, site.address(node)))
                            .toList())
                    .shards(BlockingCounter.SHARDS, BlockingCounter.TYPE, groups)
                    .storageObserver(this)
                    .start();
        } catch (StartException | StorageException e) {
            throw new IllegalStateException("Host " + (number + 1) + " did not start", e);
        }
    }

    @Override
    public void onSync(long nanos, long bytes, long records) {
        syncs.increment();
    }

    private Object carryOut(String[] order) throws InterruptedException {
        return switch (Verb.valueOf(order[0])) {
            case AWAIT_LEADERS -> awaitLeaders(Long.parseLong(order[1])).size();
            case PROPOSE ->
                propose(Integer.parseInt(order[1]), Long.parseLong(order[2])).toLine();
            case PROPOSE_ANYWHERE -> callAnywhere(order, RaftClient::propose);
            case QUERY_ANYWHERE -> callAnywhere(order, RaftClient::query);
            case SYNCS -> syncs.sum();
            case TERMS -> groups().stream().mapToLong(GroupStatus::term).sum();
            case THREADS -> ManagementFactory.getThreadMXBean().getThreadCount();
            case DESCRIPTORS -> openDescriptors() - otherDescriptors;
            case COMPILING -> ManagementFactory.getCompilationMXBean().getTotalCompilationTime();
            case HEAP -> Service.usedHeapBytes();
        };
    }

    private List<GroupStatus> groups() {
        return hosts.get(0).status().groups();
    }

    private List<GroupStatus> awaitLeaders(long deadHost) throws InterruptedException {
        while (true) {
            List<GroupStatus> groups = groups();
            if (groups.stream().allMatch(group -> group.leader() != 0 && group.leader() != deadHost)) {
                return groups;
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Each command goes to a random group, on the host that led it at the beginning. */
    private Sample propose(int inFlight, long millis) throws InterruptedException {
        List<Proposer<byte[], ?>> leaders = new ArrayList<>();
        for (GroupStatus group : awaitLeaders(0)) {
            leaders.add(hosts.get((int) group.leader() - 1).client(group.name(), BlockingCounter.TYPE));
        }
        Meter meter = new Meter(BlockingCounter.commandsTo(leaders));
        // One group answers in order, and gets the same client as the single Raft with which it is compared.
        return leaders.size() == 1
                ? meter.measure(Load.inFlight(inFlight), millis)
                : meter.measureIndependent(inFlight, millis);
    }

    private String callAnywhere(String[] order, BiFunction<RaftClient<byte[], ?>, byte[], CompletableFuture<?>> call)
            throws InterruptedException {
        List<RaftClient<byte[], ?>> clients = new ArrayList<>();
        for (RaftHost host : hosts) {
            clients.addAll(host.shards(BlockingCounter.SHARDS, BlockingCounter.TYPE)
                    .all()
                    .subList(0, Integer.parseInt(order[3])));
        }
        byte[] request = new byte[BlockingCounter.COMMAND_BYTES];
        return new Meter(
                        () -> call.apply(clients.get(ThreadLocalRandom.current().nextInt(clients.size())), request))
                .measureIndependent(Integer.parseInt(order[1]), Long.parseLong(order[2]))
                .toLine();
    }
}
