package dev.coracle.rocksdb;

import static dev.coracle.rocksdb.Table.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.effects.Topic;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

@Timeout(120)
@Tag("slow")
@Tag("jdk")
class RocksDbEffectsTest {
    private static final Topic<String> ROWS = Topic.of("rows", Codec.utf8());

    /** Announces each row, and swallows failures of the database. */
    private static final class Rows extends RocksDbStateMachine<String, String>
            implements ActiveStateMachine<String, String> {
        @Override
        public String apply(String row, Effects<String> effects) {
            try {
                put(bytes(row), bytes(""));
            } catch (UncheckedIOException e) {
                return "swallowed";
            }
            effects.emit(ROWS, row);
            if (row.equals("first")) {
                effects.schedule("next", effects.now(), "second");
            }
            return row;
        }
    }

    @TempDir
    private Path directory;

    private RaftBuilder<String, String, Rows> member() {
        return Raft.builder(new Rows(), Codec.utf8(), Codec.utf8())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(64 << 10)
                .requestTimeout(Duration.ofSeconds(60));
    }

    @Test
    void theEventsOfACommandAndItsTimerSurviveACheckpoint() throws Exception {
        try (var raft = member().start()) {
            raft.propose("first").join();
            raft.snapshot().join();
        }
        BlockingQueue<String> published = new LinkedBlockingQueue<>();
        Publisher<String> publisher =
                Publisher.blocking(events -> events.forEach(event -> published.add(event.value())));
        try (var raft = member().publisher(ROWS, publisher).start()) {
            assertThat(List.of(published.take(), published.take())).containsExactly("first", "second");
            assertThat(raft.read(rows -> rows.get(bytes("second")) != null).join())
                    .isTrue();
        }
    }

    @Test
    void aCaughtFailureStopsAMemberThatOverridesTheOverloadWithTheEntry() throws Exception {
        var machine = new RocksDbStateMachine<String, String>() {
            @Override
            public String apply(String row) {
                put(bytes(row), bytes(""));
                return row;
            }

            @Override
            public String apply(String row, EntryInfo entry) {
                // This invalid write makes the next one fail.
                assertThatThrownBy(() -> db().deleteRange(bytes("z"), bytes("a")));
                try {
                    return apply(row);
                } catch (UncheckedIOException e) {
                    return "swallowed";
                }
            }
        };
        try (var raft = Raft.builder(machine, Codec.utf8(), Codec.utf8())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(64 << 10)
                .requestTimeout(Duration.ofSeconds(60))
                .start()) {
            assertThatThrownBy(() -> raft.propose("first").join()).isInstanceOf(CompletionException.class);
        }
    }

    @Test
    void aFailedWriteFailsItsCommandWhateverThatCatches() throws Exception {
        EntryInfo entry = EntryInfo.of(1, Instant.EPOCH).withEffects(new RecordingEffects<String>(Instant.EPOCH));
        Rows rows = new Rows();
        rows.open(directory);
        try {
            assertThatThrownBy(() -> rows.db().deleteRange(bytes("z"), bytes("a")))
                    .isInstanceOf(RocksDBException.class);

            assertThatThrownBy(() -> rows.apply("first", entry)).isInstanceOf(UncheckedIOException.class);
        } finally {
            rows.close();
        }
    }
}
