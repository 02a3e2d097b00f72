package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.ValueStateMachine;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.node.FileDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store and an application whose ports or directories are mixed up. */
@Timeout(120)
@Tag("slow")
class StoreKindTest {
    private static final Duration PATIENT = Duration.ofSeconds(60);
    private static final FileDisk DISK = new FileDisk();

    /** An application that counts its commands, and can decode any. */
    private static RaftBuilder<byte[], Long, ValueStateMachine<byte[], Long, Long>> application() {
        var counter = new ValueStateMachine<byte[], Long, Long>(
                0L, Codec.int64(), (count, command) -> new ValueStateMachine.Next<>(count + 1, count + 1));
        return Raft.builder(counter, Codec.bytes(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .requestTimeout(PATIENT);
    }

    private static Store start(Path directory) throws Exception {
        return Store.builder()
                .requestTimeout(PATIENT)
                .start(member ->
                        member.raftAddress("127.0.0.1:0").segmentBytes(64 << 10).dataDirectory(directory));
    }

    @Test
    void anApplicationRefusesTheMembersAndClientsOfAStore() throws Exception {
        try (var application = application().inMemory().start();
                Store client = Store.connect(application.raftAddress())) {
            assertThatThrownBy(() -> Store.start(member ->
                            member.raftAddress("127.0.0.1:0").inMemory().join(application.raftAddress())))
                    .isInstanceOf(StartException.class)
                    .hasMessageContainingAll("an application", "a store");
            assertThatThrownBy(() -> client.lock("billing").acquire())
                    .isInstanceOf(RaftException.class)
                    .hasMessageContainingAll("an application", "a store");

            assertThat(application.read(ValueStateMachine::value).join()).isZero();
            assertThat(application.members()).hasSize(1);
        }
    }

    @Test
    void aStoreRefusesAnApplicationAtItsPortAndInItsDirectory(@TempDir Path directory) throws Exception {
        try (Store store = start(directory);
                var client = RaftClient.builder(Codec.bytes(), Codec.int64())
                        .addresses(store.member().orElseThrow().raftAddress())
                        .open()) {
            assertThatThrownBy(client.propose(new byte[1])::join).hasMessageContainingAll("a store", "an application");
        }
        assertThatThrownBy(application().dataDirectory(directory)::start)
                .hasMessageContainingAll("a store", "an application");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOldDirectoryIsRecognizedByItsData(boolean hasSnapshot, @TempDir Path directory) throws Exception {
        try (Store store = start(directory)) {
            store.counter("visits").add(1);
            store.counter("visits").add(1);
            if (hasSnapshot) {
                store.member().orElseThrow().snapshot().join();
            }
        }
        ClusterIdentityFile.read(DISK, directory).withKind("").write(DISK, directory);
        if (!hasSnapshot) {
            // Old releases took no initial snapshot.
            Files.delete(directory.resolve("initial-snapshot"));
            for (String name : DISK.list(directory.resolve("snap"))) {
                Files.delete(directory.resolve("snap").resolve(name));
            }
            try (var mistaken = application()
                    .segmentBytes(64 << 10)
                    .dataDirectory(directory)
                    .start()) {
                assertThat(mistaken.read(ValueStateMachine::value).join()).isPositive();
            }
            assertThat(ClusterIdentityFile.read(DISK, directory).kind()).isEmpty();
        }

        try (Store store = start(directory)) {
            assertThat(store.counter("visits").get()).isEqualTo(2);
            while (ClusterIdentityFile.read(DISK, directory).kind().isEmpty()) {
                assertThat(Thread.interrupted()).isFalse();
            }
        }
        assertThat(ClusterIdentityFile.read(DISK, directory).kind()).isEqualTo("store");
    }
}
