package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.testkit.FileWorkload;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** The sum of all commands, in a file that outlives the process. */
public class FileSum implements StateMachine<Long, Long> {
    /** A sum whose snapshots are postponed until the log has enabled effects. */
    static final class Active extends FileSum implements ActiveStateMachine<Long, Long> {
        Active(Path directory) {
            super(directory);
        }

        @Override
        public Long apply(Long number, Effects<Long> effects) {
            return apply(number);
        }

        @Override
        public Long apply(Long number, EntryInfo entry) {
            return apply(number);
        }
    }

    /** Adds small numbers, and reads the sum. */
    public record Additions(Function<Path, FileSum> machines) implements FileWorkload<Long, Long, FileSum> {
        @Override
        public FileSum newMachine(Path directory) {
            return machines.apply(directory);
        }

        @Override
        public Codec<Long> commands() {
            return Codec.int64();
        }

        @Override
        public Codec<Long> results() {
            return Codec.int64();
        }

        @Override
        public Action<Long, Long, FileSum> next(RandomGenerator random) {
            return random.nextBoolean() ? Action.command(random.nextLong(1, 10)) : Action.query("sum", FileSum::value);
        }

        @Override
        public List<Action<Long, Long, FileSum>> lastQueries() {
            return List.of(Action.query("sum", FileSum::value));
        }
    }

    private final Path file;

    public FileSum(Path directory) {
        file = directory.resolve("sum");
    }

    long value() {
        try {
            return Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long set(long sum) {
        try {
            Files.writeString(file, Long.toString(sum));
            return sum;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Long apply(Long number) {
        return set(value() + number);
    }

    @Override
    public PinnedState snapshot() {
        long sum = value();
        return out -> new DataOutputStream(out).writeLong(sum);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        set(new DataInputStream(in).readLong());
    }
}
