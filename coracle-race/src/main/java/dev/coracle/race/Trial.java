package dev.coracle.race;

import dev.coracle.benchmarks.Waiter;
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
 * A process of one contestant in one round: all of its nodes, one or none, and callers that work on an {@link Order}. It uses
 * the JDK alone, since it meets the libraries of every contestant. Nothing in it stops in order: the race kills it.
 */
public final class Trial {
    /** What an answer begins with, among whatever else the libraries print. The first one says that the nodes run. */
    static final String ANSWER = "race-answer: ";

    private static final int FAILED = 1;

    private final Contestant contestant;
    private final Site site;
    private final byte[] bytes;
    private final Map<Integer, Node> nodes = new ConcurrentHashMap<>();
    private @Nullable Target client;

    private Trial(Contestant contestant, Site site, int size) {
        this.contestant = contestant;
        this.site = site;
        bytes = new byte[size];
        new Random(1).nextBytes(bytes);
    }

    /**
     * Starts the nodes and carries out orders.
     *
     * @param arguments the contestant; the numbers of the nodes that this process has; the size of a request; and the site
     */
    public static void main(String[] arguments) throws IOException, InterruptedException, ReflectiveOperationException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> fail(failure));
        BlockingQueue<String> orders = readOrders();
        Trial trial = new Trial(
                Contestant.valueOf(arguments[0]),
                Site.parse(Arrays.asList(arguments).subList(3, arguments.length)),
                Integer.parseInt(arguments[2]));
        if (!arguments[1].isEmpty()) {
            trial.start(Arrays.stream(arguments[1].split(",", -1))
                    .map(Integer::valueOf)
                    .toList());
        }
        answer("started");
        while (true) {
            answer(trial.carryOut(Order.parse(orders.take())));
        }
    }

    /** Prints a failure and ends the process. */
    public static void fail(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(FAILED);
    }

    /** The race holds the other end of the standard input as long as it lives, so this process ends with it. */
    public static BlockingQueue<String> readOrders() {
        BlockingQueue<String> orders = new LinkedBlockingQueue<>();
        Daemon.start("race-orders", () -> {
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

    /** In one write and on a line of its own, whatever another thread is printing. */
    public static void answer(String text) {
        System.out.print("\n" + ANSWER + text + "\n");
        System.out.flush();
    }

    /** Starts nodes, at the same time, as some wait for others. */
    private void start(List<Integer> numbers) throws ReflectiveOperationException, IOException, InterruptedException {
        Constructor<? extends Node> constructor =
                Class.forName(contestant.nodeClass()).asSubclass(Node.class).getConstructor(Place.class);
        CountDownLatch started = new CountDownLatch(numbers.size());
        for (int number : numbers) {
            Place place =
                    new Place(number, site, Files.createDirectory(site.folder().resolve("node-" + number)));
            Daemon.start("race-start-" + number, () -> {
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

    private String carryOut(Order order) throws IOException, InterruptedException, ReflectiveOperationException {
        if (order instanceof Order.Leads leads) {
            return String.valueOf(node(leads.node()).isLeading());
        }
        if (order instanceof Order.Call call) {
            Sample sample = contestant == Contestant.DISK
                    ? Meter.measureDisk(site.folder())
                    : new Meter(requests(call.target(), call.request())).measure(call.load(), call.millis());
            return sample.toLine();
        }
        Order.Kill kill = (Order.Kill) order;
        ProcessHandle leader = ProcessHandle.of(kill.leaderPid()).orElseThrow();
        Outage outage = new Outage(requests(kill.target(), Request.WRITE), Waiter.REAL);
        return String.valueOf(outage.measure(leader::destroyForcibly));
    }

    private Supplier<CompletableFuture<?>> requests(int number, Request request) throws ReflectiveOperationException {
        Supplier<Target> targets = targets(number);
        return switch (request) {
            case WRITE -> () -> targets.get().propose(bytes);
            case READ -> () -> targets.get().read(bytes);
        };
    }

    private Supplier<Target> targets(int number) throws ReflectiveOperationException {
        if (number == Order.ALL_NODES) {
            AtomicInteger turn = new AtomicInteger();
            return () -> node(Math.floorMod(turn.incrementAndGet(), Node.COUNT));
        }
        Target target = number == Order.CLIENT ? client() : node(number);
        return () -> target;
    }

    private Node node(int number) {
        return Objects.requireNonNull(nodes.get(number), "a node of this process");
    }

    private Target client() throws ReflectiveOperationException {
        if (client == null) {
            client = Class.forName(contestant.clientClass())
                    .asSubclass(Target.class)
                    .getConstructor(Site.class)
                    .newInstance(site);
        }
        return client;
    }
}
