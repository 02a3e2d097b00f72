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

/** Three hosts on free ports, and those that join them. Their standard input is a pipe from this process, so they end when it does. */
public final class HostProcesses implements AutoCloseable {
    private final Path folder;
    private final Class<?> program;
    private final List<String> addresses;
    private final List<String> joiners = new ArrayList<>();
    private final Map<String, Process> processes = new HashMap<>();

    /**
     * Picks the ports. The data and the logs will be in {@code folder}.
     *
     * @param program takes its directory, its address, and the addresses of all three
     */
    public HostProcesses(Path folder, Class<?> program) throws IOException {
        this.folder = folder;
        this.program = program;
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        // All are held at once, so that they differ.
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

    /** Starts a host, for the first time or again. */
    public void start(String address) throws IOException {
        start(address, List.of());
    }

    /** The same with further options for its JVM. */
    public void start(String address, List<String> jvmOptions) throws IOException {
        List<String> options = new ArrayList<>(ThisProgram.SMALL);
        options.addAll(jvmOptions);
        Path directory = directory(address);
        List<String> command = new ArrayList<>(ThisProgram.command(options, program.getName()));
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

    /** Starts a further host, whose address is not among the three. */
    public void add() throws IOException {
        String address;
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            address = "127.0.0.1:" + socket.getLocalPort();
        }
        joiners.add(address);
        start(address);
    }

    /** Ends a host's input, so that it hands its groups over, and waits for its end. */
    public void stop(String address, Duration timeout) throws IOException, InterruptedException {
        Process process = Objects.requireNonNull(processes.get(address));
        process.getOutputStream().close();
        if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new IOException("the host at " + address + " did not stop within " + timeout.toSeconds() + " s");
        }
    }

    /** Sends SIGKILL, and waits for the end. */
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
