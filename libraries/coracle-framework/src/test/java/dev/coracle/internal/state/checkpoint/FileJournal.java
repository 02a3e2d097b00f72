package dev.coracle.internal.state.checkpoint;

import dev.coracle.DiskStateMachine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Lines in numbered segments, one for each checkpoint, that never change. The file {@code count} says how many there are. */
class FileJournal implements DiskStateMachine<String, Long> {
    /** The calls of open and close, each with its thread. */
    final List<String> calls = new CopyOnWriteArrayList<>();

    final List<String> lines = new ArrayList<>();
    volatile IOException checkpointFailure;
    volatile boolean offersDigest = true;
    volatile int applied;
    Path directory;
    private int flushed;
    private int segments;

    @Override
    public void open(Path newDirectory) throws IOException {
        calls.add("open on " + Thread.currentThread().getName().replaceAll(".*-", ""));
        directory = newDirectory;
        Path count = directory.resolve("count");
        segments = Files.exists(count) ? Integer.parseInt(Files.readString(count)) : 0;
        lines.clear();
        for (int i = 0; i < segments; i++) {
            lines.addAll(Files.readAllLines(directory.resolve("segments/" + i)));
        }
        flushed = lines.size();
    }

    @Override
    public Long apply(String line) {
        applied++;
        lines.add(line);
        return (long) lines.size();
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        Files.createDirectories(directory.resolve("segments"));
        if (!lines.isEmpty()) {
            Files.write(directory.resolve("segments/" + segments++), lines.subList(flushed, lines.size()));
        }
        flushed = lines.size();
        Files.createDirectories(target.resolve("segments"));
        for (int i = 0; i < segments; i++) {
            Files.createLink(target.resolve("segments/" + i), directory.resolve("segments/" + i));
        }
        if (checkpointFailure != null) {
            throw checkpointFailure;
        }
        Files.writeString(target.resolve("count"), Integer.toString(segments));
    }

    @Override
    public boolean neverChanges(String file) {
        return file.startsWith("segments/");
    }

    @Override
    public Optional<PinnedState> digest() {
        byte[] content = lines.toString().getBytes(StandardCharsets.UTF_8);
        return offersDigest ? Optional.of(out -> out.write(content)) : Optional.empty();
    }

    @Override
    public void close() {
        calls.add("close on " + Thread.currentThread().getName().replaceAll(".*-", ""));
    }

    List<String> lines() {
        return List.copyOf(lines);
    }
}
