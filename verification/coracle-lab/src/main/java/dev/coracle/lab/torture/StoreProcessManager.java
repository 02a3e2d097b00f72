package dev.coracle.lab.torture;

import dev.coracle.StartException;
import dev.coracle.examples.ChildJvmCommandBuilder;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.node.StorageException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Manages the processes of the store's fault injection test: its members, and the clients that hold its locks. Each is
 * another instance of this program, started with the option {@link #PART}.
 */
final class StoreProcessManager {
    static final String PART = "--part";

    private static final int HOLDERS = 3;

    /**
     * The JVM option that sets the members' heap size, overriding the one in {@link ChildJvmCommandBuilder#SMALL}. This heap is
     * smaller than the sum of the store's default memory limits.
     */
    private static final String HEAP = "-Xmx128m";

    private static final int LAST_PORT = 32_767;
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /** The member processes. The shutdown hook also reads this list. */
    final List<ChildProcess> members = new CopyOnWriteArrayList<>();

    final List<ChildProcess> holders = new CopyOnWriteArrayList<>();

    private final ClusterTortureRun.Options options;
    /** The role that each serving member last reported, by member name. */
    private final Map<String, String> roles = new ConcurrentHashMap<>();

    StoreProcessManager(ClusterTortureRun.Options options) {
        this.options = options;
    }

    /**
     * Runs this process as a store member or as a lock holder, until standard input is closed.
     *
     * @param part the arguments: for a lock holder, only the members' comma-separated addresses; for a member, also its
     *     index, its data directory and its etcd API address
     */
    static void play(List<String> part, Consumer<String> out) throws IOException, InterruptedException {
        List<String> addresses = List.of(part.get(0).split(",", -1));
        if (part.size() == 1) {
            LockHolderProgram.run(
                    addresses, new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset())), out);
            return;
        }
        TortureCommand.endWithInput(System.in, Thread.currentThread());
        try {
            StoreMemberProgram.run(Integer.parseInt(part.get(1)), addresses, Path.of(part.get(2)), part.get(3), out);
        } catch (StartException | StorageException e) {
            throw new IOException(e);
        }
    }

    /** The members' addresses: {@code raft} for other members and Java clients, and {@code etcd} for etcd clients. */
    record Addresses(List<String> raft, List<String> etcd) {}

    /**
     * Starts all processes, and returns once the members are serving and the lock-holder processes have connected to
     * them.
     */
    Addresses start(LockReportCollector evidence) throws IOException, ShellException, InterruptedException {
        List<String> free = freeAddresses(2 * options.nodes());
        List<String> addresses = free.subList(0, options.nodes());
        List<String> etcd = free.subList(options.nodes(), free.size());
        String all = String.join(",", addresses);
        for (int i = 0; i < addresses.size(); i++) {
            String name = "member-" + (i + 1);
            String data = options.folder().resolve(name).toString();
            members.add(start(name, role -> roles.put(name, role), all, String.valueOf(i), data, etcd.get(i)));
        }
        awaitMembers();
        for (int i = 0; i < HOLDERS; i++) {
            String name = "holder-" + (i + 1);
            holders.add(start(name, line -> evidence.add(name, line), all));
        }
        if (!await(START_TIMEOUT, () -> evidence.watchers.count() == HOLDERS)) {
            throw new IOException("the holders have not connected after " + ClusterTortureRun.text(START_TIMEOUT));
        }
        return new Addresses(addresses, etcd);
    }

    /**
     * Returns free loopback addresses. The ports are below the ephemeral range, so that the system cannot assign one to
     * another socket while the member that uses it is down.
     */
    private static List<String> freeAddresses(int count) throws IOException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        List<String> addresses = new ArrayList<>();
        for (int port = ThreadLocalRandom.current().nextInt(20_000, 32_000); addresses.size() < count; port++) {
            try (ServerSocket socket = new ServerSocket(port, 1, loopback)) {
                addresses.add("127.0.0.1:" + socket.getLocalPort());
            } catch (BindException e) {
                if (port >= LAST_PORT) {
                    throw e;
                }
            }
        }
        return addresses;
    }

    private ChildProcess start(String name, Consumer<String> onReport, String... part) throws IOException {
        List<String> jvmOptions = new ArrayList<>(ChildJvmCommandBuilder.SMALL);
        jvmOptions.add(HEAP);
        List<String> command = new ArrayList<>(ChildJvmCommandBuilder.command(jvmOptions, options.mainClass()));
        command.addAll(List.of("torture", PART));
        command.addAll(List.of(part));
        ChildProcess child = new ChildProcess(name, command, options.folder(), onReport);
        child.start();
        return child;
    }

    /** Returns the member that last reported itself as the leader, if any. */
    Optional<ChildProcess> leader() {
        return members.stream()
                .filter(member -> StoreMemberProgram.LEADS.equals(roles.get(member.name())))
                .findFirst();
    }

    /** Starts a process that was killed. */
    void restart(ChildProcess child) throws IOException {
        child.awaitReports();
        roles.remove(child.name());
        child.start();
    }

    /** Waits until every member has begun serving since its last start. */
    void awaitMembers() throws IOException, ShellException, InterruptedException {
        if (!await(START_TIMEOUT, () -> roles.size() == members.size())) {
            throw new IOException("only " + roles.keySet() + " serve after " + ClusterTortureRun.text(START_TIMEOUT));
        }
    }

    /** Like {@link ProcessPoller#until}, but throws as soon as a child process exits unexpectedly. */
    boolean await(Duration timeout, ProcessPoller.Condition condition)
            throws IOException, ShellException, InterruptedException {
        return ProcessPoller.until(timeout, () -> {
            for (ChildProcess child : all()) {
                child.requireAlive();
            }
            return condition.holds();
        });
    }

    void kill() {
        all().forEach(ChildProcess::kill);
    }

    private List<ChildProcess> all() {
        return Stream.concat(holders.stream(), members.stream()).toList();
    }
}
