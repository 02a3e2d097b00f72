package dev.coracle.race;

import dev.coracle.benchmarks.LoadGeneratorClock;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.Constructor;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The main class of a child process that the benchmark starts for one of the compared systems. The process runs all of
 * the cluster's nodes, one node, or only the client. It executes each {@link ChildProcessCommand} that the benchmark
 * sends.
 *
 * <p>This class uses only the JDK, because it must run on the class path of each compared system. The process has no
 * orderly shutdown: the benchmark kills it.
 */
public final class BenchmarkProcessMain {
    /**
     * The prefix of this process's responses on standard output. It distinguishes them from anything that libraries
     * print. The first response signals that the nodes are running.
     */
    static final String ANSWER = "race-answer: ";

    private static final int FAILED = 1;

    private final SystemUnderTest contestant;
    private final BenchmarkClusterConfig site;
    private final byte[] bytes;
    private final Map<Integer, BenchmarkNode> nodes = new ConcurrentHashMap<>();
    private @Nullable BenchmarkTarget client;

    private BenchmarkProcessMain(SystemUnderTest contestant, BenchmarkClusterConfig site, int size) {
        this.contestant = contestant;
        this.site = site;
        bytes = new byte[size];
        new Random(1).nextBytes(bytes);
    }

    /**
     * Starts the nodes, and executes the commands from standard input.
     *
     * @param arguments the system under test, the numbers of this process's nodes, the request size, and the cluster's
     *     settings
     */
    public static void main(String[] arguments) throws IOException, InterruptedException, ReflectiveOperationException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> fail(failure));
        BlockingQueue<String> orders = readOrders();
        BenchmarkProcessMain trial = new BenchmarkProcessMain(
                SystemUnderTest.valueOf(arguments[0]),
                BenchmarkClusterConfig.parse(Arrays.asList(arguments).subList(3, arguments.length)),
                Integer.parseInt(arguments[2]));
        if (!arguments[1].isEmpty()) {
            trial.start(Arrays.stream(arguments[1].split(",", -1))
                    .map(Integer::valueOf)
                    .toList());
        }
        answer("started");
        while (true) {
            answer(trial.carryOut(ChildProcessCommand.parse(orders.take())));
        }
    }

    /** Prints a failure and ends the process. */
    public static void fail(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(FAILED);
    }

    /**
     * Starts reading commands from standard input into a queue. This process exits when that input is closed, and
     * therefore when the benchmark exits.
     */
    public static BlockingQueue<String> readOrders() {
        BlockingQueue<String> orders = new LinkedBlockingQueue<>();
        DaemonThreadStarter.start("race-orders", () -> {
            try {
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .lines()
                        .forEach(orders::add);
            } finally {
                Runtime.getRuntime().halt(FAILED);
            }
        });
        return orders;
    }

    /** Prints a response on its own line in a single write, so that other threads' output cannot corrupt it. */
    public static void answer(String text) {
        System.out.print("\n" + ANSWER + text + "\n");
        System.out.flush();
    }

    /**
     * Starts the given nodes concurrently, because in some systems a node's startup blocks until the other nodes are
     * running.
     */
    private void start(List<Integer> numbers) throws ReflectiveOperationException, IOException, InterruptedException {
        Constructor<? extends BenchmarkNode> constructor = Class.forName(contestant.nodeClass())
                .asSubclass(BenchmarkNode.class)
                .getConstructor(BenchmarkNodeConfig.class);
        CountDownLatch started = new CountDownLatch(numbers.size());
        for (int number : numbers) {
            BenchmarkNodeConfig place = new BenchmarkNodeConfig(
                    number, site, Files.createDirectory(site.folder().resolve("node-" + number)));
            DaemonThreadStarter.start("race-start-" + number, () -> {
                try {
                    nodes.put(number, constructor.newInstance(place));
                    started.countDown();
                } catch (ReflectiveOperationException e) {
                    fail(e);
                }
            });
        }
        started.await();
    }

    private String carryOut(ChildProcessCommand order)
            throws IOException, InterruptedException, ReflectiveOperationException {
        if (order instanceof ChildProcessCommand.Leads leads) {
            return String.valueOf(node(leads.node()).isLeading());
        }
        if (order instanceof ChildProcessCommand.Call call) {
            BenchmarkSample sample = contestant == SystemUnderTest.DISK
                    ? MeasuringLoadGenerator.measureDisk(site.folder())
                    : new MeasuringLoadGenerator(requests(call.target(), call.request()))
                            .measure(call.load(), call.millis());
            return sample.toLine();
        }
        ChildProcessCommand.Kill kill = (ChildProcessCommand.Kill) order;
        ProcessHandle leader = ProcessHandle.of(kill.leaderPid()).orElseThrow();
        FailoverTimeMeter outage =
                new FailoverTimeMeter(requests(kill.target(), BenchmarkRequestType.WRITE), LoadGeneratorClock.REAL);
        return String.valueOf(outage.measure(leader::destroyForcibly));
    }

    private Supplier<CompletableFuture<?>> requests(int number, BenchmarkRequestType request)
            throws ReflectiveOperationException {
        Supplier<BenchmarkTarget> targets = targets(number);
        return switch (request) {
            case WRITE -> () -> targets.get().propose(bytes);
            case READ -> () -> targets.get().read(bytes);
        };
    }

    private Supplier<BenchmarkTarget> targets(int number) throws ReflectiveOperationException {
        if (number == ChildProcessCommand.ALL_NODES) {
            AtomicInteger turn = new AtomicInteger();
            return () -> node(Math.floorMod(turn.incrementAndGet(), BenchmarkNode.COUNT));
        }
        BenchmarkTarget target = number == ChildProcessCommand.CLIENT ? client() : node(number);
        return () -> target;
    }

    private BenchmarkNode node(int number) {
        return Objects.requireNonNull(nodes.get(number), "a node of this process");
    }

    private BenchmarkTarget client() throws ReflectiveOperationException {
        if (client == null) {
            client = Class.forName(contestant.clientClass())
                    .asSubclass(BenchmarkTarget.class)
                    .getConstructor(BenchmarkClusterConfig.class)
                    .newInstance(site);
        }
        return client;
    }
}
