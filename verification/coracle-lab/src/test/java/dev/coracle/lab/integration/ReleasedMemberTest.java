package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StateMachine;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A member of a released version leads a cluster with members of this one, and all are replaced under load. */
@Tag("long")
@Tag("every-commit")
@Timeout(120)
class ReleasedMemberTest {
    /** Adds numbers up. */
    public static final class Sum implements StateMachine<Long, Long> {
        private long value;

        @Override
        public Long apply(Long number) {
            value += number;
            return value;
        }

        long value() {
            return value;
        }

        @Override
        public PinnedState snapshot() {
            long pinned = value;
            return out -> new DataOutputStream(out).writeLong(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            value = new DataInputStream(in).readLong();
        }
    }

    private static RaftBuilder<Long, Long, Sum> builder(Path directory) {
        return Raft.builder(new Sum(), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory);
    }

    /** A process of the released version: the only member of a cluster, until it is killed. */
    public static final class Founder {
        private Founder() {}

        /** The argument is the data directory. */
        public static void main(String[] arguments) throws Exception {
            Raft<Long, Long, Sum> raft = builder(Path.of(arguments[0])).start();
            System.out.println(raft.raftAddress());
            raft.stopped().join();
        }
    }

    private Process startFounder(Path version, Path directory) throws IOException {
        return Released.start(version, Founder.class, directory.toString());
    }

    /** Skips log lines that come before the address. */
    private static String addressOf(Process founder) {
        return founder.inputReader()
                .lines()
                .filter(line -> line.startsWith("127.0.0.1:"))
                .findFirst()
                .orElseThrow();
    }

    /** The released member gets votes that carry a commit index, and the empty entries of the check. */
    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void aReleasedVoterCountsWhenThisVersionChangesTheVoters(Path version, @TempDir Path folder) throws Exception {
        Process founder = startFounder(version, folder.resolve("1"));
        try (Raft<Long, Long, Sum> second =
                builder(folder.resolve("2")).join(addressOf(founder)).start()) {
            assertThat(second.verify(Duration.ofMinutes(1)).join().problems()).isEmpty();
            second.transferLeadership(second.id()).join();
            try (Raft<Long, Long, Sum> third =
                    builder(folder.resolve("3")).join(second.raftAddress()).start()) {
                assertThat(third.status().configuration().voters()).hasSize(3);
                third.leave().join();
            }
            assertThat(second.propose(1L).join()).isEqualTo(1);
            second.remove(1).join();
            assertThat(second.propose(1L).join()).isEqualTo(2);
        } finally {
            founder.destroyForcibly();
        }
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void replacingAReleasedMemberUnderLoadLosesNoWrite(Path version, @TempDir Path folder) throws Exception {
        Process founder = startFounder(version, folder.resolve("1"));
        List<Raft<Long, Long, Sum>> members = new ArrayList<>();
        AtomicBoolean over = new AtomicBoolean();
        AtomicLong acknowledged = new AtomicLong();
        try {
            String address = addressOf(founder);
            for (int id = 2; id <= 3; id++) {
                members.add(builder(folder.resolve("" + id)).join(address).start());
            }
            Raft<Long, Long, Sum> asked = members.get(1);
            Thread load = new Thread(() -> {
                while (!over.get()) {
                    try {
                        asked.propose(1L).join();
                        acknowledged.incrementAndGet();
                    } catch (CompletionException e) {
                        // Whoever led is gone, and nobody knows whether it was done.
                    }
                }
            });
            load.start();

            founder.destroyForcibly().waitFor();
            for (long lost = 1; lost <= 3; lost++) {
                if (lost == 3) {
                    over.set(true);
                    load.join();
                }
                if (lost > 1) {
                    members.remove(0).close();
                }
                members.add(builder(folder.resolve("" + (lost + 3)))
                        .join(members.get(0).raftAddress())
                        .replaces(lost)
                        .start());
            }
            Raft<Long, Long, Sum> last = members.get(2);
            assertThat(last.members())
                    .extracting(Member::id)
                    .doesNotContain(1L, 2L, 3L)
                    .hasSize(3);
            assertThat(acknowledged.get()).isPositive();
            assertThat(last.propose(0L).join()).isGreaterThanOrEqualTo(acknowledged.get());
        } finally {
            over.set(true);
            founder.destroyForcibly();
            members.forEach(Raft::close);
        }
    }
}
