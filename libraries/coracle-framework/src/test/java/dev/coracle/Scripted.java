package dev.coracle;

import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** A machine whose commands say which effects they have. Its state is the list of commands, and its result their number. */
class Scripted implements ActiveStateMachine<String, Long>, QueryableStateMachine<String, Long> {
    static final Topic<String> NEWS = Topic.of("news", Codec.utf8());
    static final Topic<String> OTHER = Topic.of("other", Codec.utf8());
    static final GroupType<String, Long, Scripted> TYPE =
            GroupType.of("scripted", group -> new Scripted(), Codec.utf8(), Codec.int64());

    /** What the step {@code wait} waits for. */
    static volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);

    final List<String> applied = new CopyOnWriteArrayList<>();

    /** Steps are separated by semicolons. */
    @Override
    public Long apply(String command, Effects<String> effects) {
        for (String step : command.split(";", -1)) {
            String[] words = step.split(" ", 4);
            switch (words[0]) {
                case "emit" -> effects.emit(NEWS, words[1]);
                case "other" -> effects.emit(OTHER, words[1]);
                case "after" ->
                    effects.schedule(words[1], effects.now().plusMillis(Long.parseLong(words[2])), words[3]);
                case "many" ->
                    IntStream.range(0, Integer.parseInt(words[1]))
                            .forEach(i -> effects.schedule("t" + i, Instant.MAX, "never"));
                case "malformed" ->
                    List.of("\ud800", "\ud801").forEach(name -> effects.schedule(name, Instant.MAX, "never"));
                case "cancel" -> effects.cancel(words[1]);
                case "send" ->
                    effects.send(
                            words[2].equals("-")
                                    ? TYPE.recipient(words[1])
                                    : TYPE.recipient(words[1]).of(words[2]),
                            words[3]);
                case "wait" -> gate.join();
                case "refuse" -> throw new CommandRefusedException("not after " + applied.size());
                case "drop" -> throw new CommandRefusedException("drop");
                case "crash" -> throw new IllegalStateException("a bug");
                default -> {}
            }
        }
        applied.add(command);
        return (long) applied.size();
    }

    @Override
    public Optional<String> onReturned(Returned message) {
        if (message.reason().equals("drop")) {
            return Optional.empty();
        }
        return Optional.of(
                "returned by " + message.recipient() + ": " + message.reason().replace(';', ','));
    }

    /** Counts the commands that begin with the question. */
    @Override
    public Long query(String question) {
        return applied.stream().filter(command -> command.startsWith(question)).count();
    }

    @Override
    public PinnedState snapshot() {
        byte[] bytes = String.join("\n", applied).getBytes(StandardCharsets.UTF_8);
        return out -> out.write(bytes);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        applied.clear();
        applied.addAll(
                new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList());
    }

    /** A variant of {@link Scripted} that keeps its state in a file. */
    static final class OnDisk extends Scripted implements DiskStateMachine<String, Long> {
        @Override
        public void open(Path directory) throws IOException {
            applied.clear();
            if (Files.exists(directory.resolve("state"))) {
                applied.addAll(Files.readAllLines(directory.resolve("state")));
            }
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.write(Files.createDirectories(target).resolve("state"), applied);
        }

        @Override
        public PinnedState snapshot() {
            return DiskStateMachine.super.snapshot();
        }

        @Override
        public Optional<PinnedState> digest() {
            return Optional.of(super.snapshot());
        }

        @Override
        public void close() {}
    }
}
