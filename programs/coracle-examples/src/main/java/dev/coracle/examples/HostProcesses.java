package dev.coracle.examples;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Runs a cluster's hosts as child processes on free ports: three at first, and more on request. Each host exits when
 * its standard input closes, so none outlives this process.
 */
public final class HostProcesses implements AutoCloseable {
    private final Path folder;
    private final Class<?> program;
    private final List<String> addresses;
    private final List<String> joiners = new ArrayList<>();
    private final Map<String, Process> processes = new HashMap<>();

    /**
     * Picks three free ports. The hosts' data and logs will be stored in {@code folder}.
     *
     * @param program the host's main class, whose arguments are its directory, its address, and the addresses of the
     *     three initial hosts
     */
    public HostProcesses(Path folder, Class<?> program) throws IOException {
        this.folder = folder;
        this.program = program;
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        // Keep all three sockets open together, so that their ports differ.
        try (ServerSocket first = new ServerSocket(0, 1, loopback);
                ServerSocket second = new ServerSocket(0, 1, loopback);
                ServerSocket third = new ServerSocket(0, 1, loopback)) {
            addresses = List.of(first, second, third).stream()
                    .map(socket -> "127.0.0.1:" + socket.getLocalPort())
                    .toList();
        }
    }

    /** The addresses of the three hosts. */
    public List<String> addresses() {
        return addresses;
    }

    /** The data directory of a host. */
    public Path directory(String address) {
        int joiner = joiners.indexOf(address);
        return folder.resolve("host-" + (1 + (joiner < 0 ? addresses.indexOf(address) : addresses.size() + joiner)));
    }

    /** Starts or restarts a host. */
    public void start(String address) throws IOException {
        start(address, List.of());
    }

    /** Starts or restarts a host with additional JVM options. */
    public void start(String address, List<String> jvmOptions) throws IOException {
        List<String> options = new ArrayList<>(ChildJvmCommandBuilder.SMALL);
        options.addAll(jvmOptions);
        Path directory = directory(address);
        List<String> command = new ArrayList<>(ChildJvmCommandBuilder.command(options, program.getName()));
        command.addAll(List.of(directory.toString(), address));
        command.addAll(addresses);
        processes.put(
                address,
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                Path.of(directory + ".log").toFile()))
                        .start());
    }

    /** Starts an additional host on a new address. */
    public void add() throws IOException {
        String address;
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            address = "127.0.0.1:" + socket.getLocalPort();
        }
        joiners.add(address);
        start(address);
    }

    /**
     * Stops a host gracefully by closing its standard input, and waits for it to exit. The host first hands over the
     * leadership of its groups.
     */
    public void stop(String address, Duration timeout) throws IOException, InterruptedException {
        Process process = Objects.requireNonNull(processes.get(address));
        process.getOutputStream().close();
        if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new IOException("the host at " + address + " did not stop within " + timeout.toSeconds() + " s");
        }
    }

    /** Kills a host with SIGKILL, and waits for it to exit. */
    public void kill(String address) {
        Objects.requireNonNull(processes.get(address))
                .destroyForcibly()
                .onExit()
                .join();
    }

    @Override
    public void close() {
        processes.keySet().forEach(this::kill);
    }
}
