package dev.coracle.examples.shards;

import dev.coracle.examples.ThisProgram;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Three {@link MapHost}s on free ports. Their standard input is a pipe from this process, so they end when it does. */
final class HostProcesses implements AutoCloseable {
    private final Path folder;
    private final List<String> addresses;
    private final Map<String, Process> processes = new HashMap<>();

    /** Picks the ports. The data and the logs will be in {@code folder}. */
    HostProcesses(Path folder) throws IOException {
        this.folder = folder;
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

    List<String> addresses() {
        return addresses;
    }

    /** Starts a host, for the first time or again. */
    void start(String address) throws IOException {
        String name = "host-" + (addresses.indexOf(address) + 1);
        List<String> command = new ArrayList<>(ThisProgram.command(ThisProgram.SMALL, MapHost.class.getName()));
        command.addAll(List.of(folder.resolve(name).toString(), address));
        command.addAll(addresses);
        processes.put(
                address,
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                folder.resolve(name + ".log").toFile()))
                        .start());
    }

    /** Sends SIGKILL, and waits for the end. */
    void kill(String address) {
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
