package dev.coracle;

import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A list of lines, with commands and snapshot methods that make typical mistakes. */
final class FaultyMachine implements StateMachine<String, String> {
    final List<String> lines = new CopyOnWriteArrayList<>();
    final AtomicInteger openPins = new AtomicInteger();
    volatile Raft<String, String, FaultyMachine> raft;
    volatile Supplier<PinnedState> pin = () -> writing(List.copyOf(lines));
    boolean fixed;

    @Override
    public String apply(String command) {
        String line = switch (command) {
            case "divide" -> fixed ? "undefined" : String.valueOf(1 / Integer.parseInt("0"));
            case "random" -> UUID.randomUUID().toString();
            case "read" -> raft.read(state -> "x").join();
            case "propose" -> raft.propose("x").thenApply(String::strip).join();
            case "status" -> String.valueOf(raft.status().id());
            default -> command;
        };
        lines.add(line);
        return line;
    }

    static PinnedState writing(List<String> lines) {
        return out -> out.write(String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public PinnedState snapshot() {
        PinnedState pinned = pin.get();
        openPins.incrementAndGet();
        return new PinnedState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                pinned.writeTo(out);
            }

            @Override
            public void close() {
                openPins.decrementAndGet();
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        lines.clear();
        lines.addAll(
                new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList());
    }

    RaftBuilder<String, String, FaultyMachine> builder() {
        return Raft.builder(this, Codec.utf8(), Codec.utf8())
                .raftAddress(Ports.address())
                .tickInterval(Duration.ofMillis(30))
                .requestTimeout(Cluster.PATIENCE)
                .segmentBytes(64 << 10);
    }
}
