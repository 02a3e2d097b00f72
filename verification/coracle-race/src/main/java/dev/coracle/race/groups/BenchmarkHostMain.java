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
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcessMain;
import dev.coracle.race.BenchmarkSample;
import dev.coracle.race.DaemonThreadStarter;
import dev.coracle.race.LoadProfile;
import dev.coracle.race.MeasuringLoadGenerator;
import dev.coracle.race.store.ServiceUnderTest;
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

/**
 * A child process of the {@code race groups} benchmark. It runs either one of the cluster's three hosts or all of them.
 * Like a {@link BenchmarkProcessMain}, it reads commands from standard input and responds to each with one line.
 */
final class BenchmarkHostMain implements StorageObserver {
    /** The commands that this process accepts. Each is the first word of an input line. */
    enum Verb {
        /** Takes a host ID as its argument, and waits until every group has a leader on some other host. */
        AWAIT_LEADERS,
        /**
         * Sends proposals to the groups' leaders, and returns the measured {@link BenchmarkSample}. The arguments are the number
         * of concurrent proposals and the duration in milliseconds.
         */
        PROPOSE,
        /**
         * Like {@code PROPOSE}, but sends each proposal through a random host, which need not be the leader. A third
         * argument gives the number of groups to use.
         */
        PROPOSE_ANYWHERE,
        /** Like {@code PROPOSE_ANYWHERE}, but sends queries instead of commands. */
        QUERY_ANYWHERE,
        /** Returns the total number of disk syncs of all hosts in the process. */
        SYNCS,
        /** Returns the sum of all groups' Raft terms. An increase shows that an election has taken place. */
        TERMS,
        /** Returns the number of Java threads. */
        THREADS,
        /** Returns the number of file descriptors that the hosts have open. */
        DESCRIPTORS,
        /** Returns the milliseconds that the JVM has spent on JIT compilation. */
        COMPILING,
        /** Returns the heap usage in bytes after a garbage collection. */
        HEAP
    }

    private static final int POLL_MILLIS = 10;

    /** The hosts in this process. If it runs all hosts, a host's index is its number. */
    private final List<RaftHost> hosts = new ArrayList<>();

    private final LongAdder syncs = new LongAdder();

    /**
     * The number of file descriptors that do not belong to the hosts: those of the JVM and of the jars on the class
     * path.
     */
    private final long otherDescriptors;

    private BenchmarkHostMain() {
        // Look up a missing resource, which makes the JVM open every jar on the class path. The count below then
        // includes the jars' file descriptors.
        URL unused = ClassLoader.getSystemResource("missing");
        otherDescriptors = openDescriptors();
    }

    private static long openDescriptors() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }

    /**
     * Starts the hosts, and then runs the commands that arrive on standard input.
     *
     * @param arguments first the comma-separated numbers of the hosts to run, then the number of groups, and then the
     *     cluster's ports and directories in the format of {@code BenchmarkClusterConfig.parse}
     */
    public static void main(String[] arguments) throws InterruptedException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> BenchmarkProcessMain.fail(failure));
        BlockingQueue<String> orders = BenchmarkProcessMain.readOrders();
        int groups = Integer.parseInt(arguments[1]);
        BenchmarkClusterConfig site =
                BenchmarkClusterConfig.parse(Arrays.asList(arguments).subList(2, arguments.length));
        BenchmarkHostMain process = new BenchmarkHostMain();
        // Start the hosts concurrently, because starting a host of a new cluster blocks until a majority is running.
        List<CompletableFuture<RaftHost>> starts = Arrays.stream(arguments[0].split(",", -1))
                .map(number -> CompletableFuture.supplyAsync(
                        () -> process.start(Integer.parseInt(number), groups, site),
                        task -> DaemonThreadStarter.start("race-start-" + number, task::run)))
                .toList();
        starts.forEach(start -> process.hosts.add(start.join()));
        while (true) {
            BenchmarkProcessMain.answer(
                    String.valueOf(process.carryOut(orders.take().split(" ", -1))));
        }
    }

    private RaftHost start(int number, int groups, BenchmarkClusterConfig site) {
        try {
            return RaftHost.builder()
                    .raftAddress(site.address(number))
                    .dataDirectory(site.folder().resolve("host-" + number))
                    .members(IntStream.range(0, BenchmarkNode.COUNT)
                            .mapToObj(node -> Member.voter(node + 1, site.address(node)))
                            .toList())
                    .shards(BlockingCounterStateMachine.SHARDS, BlockingCounterStateMachine.TYPE, groups)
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
            case HEAP -> ServiceUnderTest.usedHeapBytes();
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

    /**
     * Measures commands sent to randomly chosen groups. Each command goes to the host that was its group's leader when
     * the measurement began.
     */
    private BenchmarkSample propose(int inFlight, long millis) throws InterruptedException {
        List<Proposer<byte[], ?>> leaders = new ArrayList<>();
        for (GroupStatus group : awaitLeaders(0)) {
            leaders.add(hosts.get((int) group.leader() - 1).client(group.name(), BlockingCounterStateMachine.TYPE));
        }
        MeasuringLoadGenerator meter = new MeasuringLoadGenerator(BlockingCounterStateMachine.commandsTo(leaders));
        // With one group, use the same load generator as the standalone benchmark, so that the results are comparable.
        // That generator expects responses in order, which several groups do not guarantee.
        return leaders.size() == 1
                ? meter.measure(LoadProfile.inFlight(inFlight), millis)
                : meter.measureIndependent(inFlight, millis);
    }

    private String callAnywhere(String[] order, BiFunction<RaftClient<byte[], ?>, byte[], CompletableFuture<?>> call)
            throws InterruptedException {
        List<RaftClient<byte[], ?>> clients = new ArrayList<>();
        for (RaftHost host : hosts) {
            clients.addAll(host.shards(BlockingCounterStateMachine.SHARDS, BlockingCounterStateMachine.TYPE)
                    .all()
                    .subList(0, Integer.parseInt(order[3])));
        }
        byte[] request = new byte[BlockingCounterStateMachine.COMMAND_BYTES];
        return new MeasuringLoadGenerator(
                        () -> call.apply(clients.get(ThreadLocalRandom.current().nextInt(clients.size())), request))
                .measureIndependent(Integer.parseInt(order[1]), Long.parseLong(order[2]))
                .toLine();
    }
}
