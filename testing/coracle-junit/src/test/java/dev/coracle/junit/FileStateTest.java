package dev.coracle.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The extensions keep a state machine's files while its member is stopped. */
@Tag("slow")
class FileStateTest {
    private static final class FileSum implements StateMachine<Long, Long>, AutoCloseable {
        private final Path file;
        private final long found;
        private volatile boolean closed;

        FileSum(Path directory) {
            file = directory.resolve("sum");
            found = value();
        }

        long value() {
            try {
                return Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public Long apply(Long number) {
            try {
                Files.writeString(file, Long.toString(value() + number));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return value();
        }

        @Override
        public PinnedState snapshot() {
            long sum = value();
            return out -> new DataOutputStream(out).writeLong(sum);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            Files.writeString(file, Long.toString(new DataInputStream(in).readLong()));
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    @Nested
    class Members {
        @RegisterExtension
        final RaftClusterExtension<Long, Long, FileSum> cluster =
                RaftClusterExtension.withFiles(FileSum::new, Codec.int64(), Codec.int64());

        @Test
        void eachMemberFindsItsFileAndAppliesEachCommandOnce() throws Exception {
            cluster.any().propose(40L).join();
            for (Raft<Long, Long, FileSum> member : cluster.members()) {
                FileSum before = member.read(sum -> sum).join();
                cluster.stop(member);
                assertThat(before.closed).isTrue();
                Raft<Long, Long, FileSum> again = cluster.startAgain(member);
                assertThat(again.id()).isEqualTo(member.id());
                assertThat(again.read(sum -> List.of(sum.found, sum.value())).join())
                        .containsExactly(40L, 40L);
            }
            cluster.assertSnapshots(FileSum::value, List.of(40L, 2L));
        }
    }

    @Nested
    class Hosts {
        @RegisterExtension
        final RaftHostExtension hosts =
                RaftHostExtension.withFiles((host, directory) -> host.group("orders", type(directory)));

        private final GroupType<Long, Long, FileSum> type = type(Path.of("unused"));

        private GroupType<Long, Long, FileSum> type(Path directory) {
            return GroupType.of("sum", group -> new FileSum(directory), Codec.int64(), Codec.int64());
        }

        @Test
        void eachReplicaFindsItsFileAndAppliesEachCommandOnce() throws Exception {
            hosts.any().client("orders", type).propose(40L).join();
            for (RaftHost host : hosts.hosts()) {
                hosts.awaitSameState("orders", type);
                hosts.stop(host);
                Raft<Long, Long, FileSum> replica =
                        hosts.startAgain(host).replica("orders", type).orElseThrow();
                assertThat(replica.read(sum -> List.of(sum.found, sum.value())).join())
                        .containsExactly(40L, 40L);
            }
        }
    }
}
