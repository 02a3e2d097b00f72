package dev.coracle.cli.torture;

import dev.coracle.StartException;
import dev.coracle.cli.torture.Shell.ShellException;
import dev.coracle.examples.ThisProgram;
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

/** The members and holders of a tortured store. Each is this program again, with the option {@link #PART}. */
final class StoreProcesses {
    static final String PART = "--part";

    private static final int HOLDERS = 3;

    /** Less than the store's default limits add up to. It overrides the heap of {@link ThisProgram#SMALL}. */
    private static final String HEAP = "-Xmx128m";

    private static final int LAST_PORT = 32_767;
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /** Also read by the shutdown hook. */
    final List<Child> members = new CopyOnWriteArrayList<>();

    final List<Child> holders = new CopyOnWriteArrayList<>();

    private final Torture.Options options;
    /** The last reports of the members that serve. */
    private final Map<String, String> roles = new ConcurrentHashMap<>();

    StoreProcesses(Torture.Options options) {
        this.options = options;
    }

    /**
     * Is one of the processes, until the standard input ends.
     *
     * @param part the members' addresses; for a member also its index, its directory and its address for etcd's API
     */
    static void play(List<String> part, Consumer<String> out) throws IOException, InterruptedException {
        List<String> addresses = List.of(part.get(0).split(",", -1));
        if (part.size() == 1) {
            HolderProgram.run(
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

    /** Where the members listen: for each other and for Java's clients, and for etcd's clients. */
    record Addresses(List<String> raft, List<String> etcd) {}

    /** Starts all, and returns once the members serve and the holders have reached them. */
    Addresses start(Evidence evidence) throws IOException, ShellException, InterruptedException {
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
            throw new IOException("the holders have not connected after " + Torture.text(START_TIMEOUT));
        }
        return new Addresses(addresses, etcd);
    }

    /** The ports lie below those that the system assigns, so that no other socket is given one while its member is down. */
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

    private Child start(String name, Consumer<String> onReport, String... part) throws IOException {
        List<String> jvmOptions = new ArrayList<>(ThisProgram.SMALL);
        jvmOptions.add(HEAP);
        List<String> command = new ArrayList<>(ThisProgram.command(jvmOptions, options.mainClass()));
        command.addAll(List.of("torture", PART));
        command.addAll(List.of(part));
        Child child = new Child(name, command, options.folder(), onReport);
        child.start();
        return child;
    }

    /** The member that says that it leads. */
    Optional<Child> leader() {
        return members.stream()
                .filter(member -> StoreMemberProgram.LEADS.equals(roles.get(member.name())))
                .findFirst();
    }

    /** Starts a process that was killed. */
    void restart(Child child) throws IOException {
        child.awaitReports();
        roles.remove(child.name());
        child.start();
    }

    /** Waits until every member has served in its present life. */
    void awaitMembers() throws IOException, ShellException, InterruptedException {
        if (!await(START_TIMEOUT, () -> roles.size() == members.size())) {
            throw new IOException("only " + roles.keySet() + " serve after " + Torture.text(START_TIMEOUT));
        }
    }

    /** As {@link Waiting#until}, but throws as soon as a process has ended by itself. */
    boolean await(Duration timeout, Waiting.Condition condition)
            throws IOException, ShellException, InterruptedException {
        return Waiting.until(timeout, () -> {
            for (Child child : all()) {
                child.requireAlive();
            }
            return condition.holds();
        });
    }

    void kill() {
        all().forEach(Child::kill);
    }

    private List<Child> all() {
        return Stream.concat(holders.stream(), members.stream()).toList();
    }
}
