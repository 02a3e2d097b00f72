package dev.coracle.junit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.InPlaceStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The check of snapshots also covers the clean restart of an in-place state machine. */
class InPlaceMachineTest {
    private static final class Sum implements InPlaceStateMachine<Long, Long> {
        private final boolean saves;
        private Path file;
        private long sum;

        Sum(boolean saves) {
            this.saves = saves;
        }

        @Override
        public void open(Path directory) throws IOException {
            file = directory.resolve("sum");
            sum = Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
        }

        @Override
        public Long apply(Long number) {
            return sum += number;
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = Codec.int64().encode(sum);
            return out -> out.write(bytes);
        }

        /** Relies on the empty state in which a member restores. */
        @Override
        public void restore(InputStream in) throws IOException {
            sum += Codec.int64().decode(in.readAllBytes());
        }

        @Override
        public void close() throws IOException {
            if (saves) {
                Files.writeString(file, Long.toString(sum));
            }
        }
    }

    private static void check(boolean saves) {
        new SnapshotRoundTripCheck<Long, Long, Sum>(
                        () -> new Sum(saves), Codec.int64(), state -> state.sum, List.of(1L, 2L))
                .run();
    }

    @Test
    void aCloseThatDoesNotSaveIsFound() {
        check(true);
        assertThatThrownBy(() -> check(false)).hasMessageContaining("a restart after command 1 loses state");
    }
}
