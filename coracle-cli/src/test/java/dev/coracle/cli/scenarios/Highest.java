package dev.coracle.cli.scenarios;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.QueryableStateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Topic;
import dev.coracle.internal.foundation.extension.WarningSource;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Keeps the highest number that it was given, so that a command may be repeated. Negative numbers are bugs. Each number is an event, and leaves a timer pending. */
class Highest implements ActiveStateMachine<Long, Long>, QueryableStateMachine<Long, Long>, WarningSource {
    static final Topic<Long> NUMBERS = Topic.of("numbers", Codec.int64());
    static final long THROWS = -1;
    static final long HANGS = -2;

    /** From this number on, the machine warns. */
    static final long TOO_HIGH = 1_000_000;

    /** What a snapshot carries besides the number. At the scenarios' rate, it travels for most of a second. */
    static final byte[] BALLAST = new byte[768 << 10];

    static {
        new SplittableRandom(1).nextBytes(BALLAST);
    }

    private final CompletableFuture<?> endOfHang;
    private volatile long highest;

    Highest(CompletableFuture<?> endOfHang) {
        this.endOfHang = endOfHang;
    }

    long highest() {
        return highest;
    }

    @Override
    public Long apply(Long number, Effects<Long> effects) {
        if (number == THROWS) {
            throw new IllegalStateException("a bug");
        } else if (number == HANGS) {
            endOfHang.join();
        }
        effects.emit(NUMBERS, number);
        effects.schedule("after " + number, effects.now().plus(Duration.ofDays(1)), number);
        long next = Math.max(highest, number);
        highest = next;
        return next;
    }

    @Override
    public Long query(Long any) {
        return highest;
    }

    @Override
    public List<String> warnings() {
        return highest >= TOO_HIGH ? List.of("the numbers are full") : List.of();
    }

    @Override
    public PinnedState snapshot() {
        long pinned = highest;
        return out -> {
            new DataOutputStream(out).writeLong(pinned);
            out.write(BALLAST);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        highest = new DataInputStream(in).readLong();
        in.readAllBytes();
    }

    /** A disk-based variant of {@link Highest}, whose snapshots are checkpoints. */
    static final class OnDisk extends Highest implements DiskStateMachine<Long, Long> {
        OnDisk(CompletableFuture<?> endOfHang) {
            super(endOfHang);
        }

        @Override
        public void open(Path directory) throws IOException {
            Path file = directory.resolve("state");
            try (InputStream in =
                    Files.exists(file) ? Files.newInputStream(file) : new ByteArrayInputStream(new byte[Long.BYTES])) {
                restore(in);
            }
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            try (OutputStream out =
                    Files.newOutputStream(Files.createDirectory(target).resolve("state"))) {
                snapshot().writeTo(out);
            }
        }

        @Override
        public void close() {}
    }
}
