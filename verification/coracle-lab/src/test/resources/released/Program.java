import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.MemoryStorage;
import dev.coracle.raft.RaftConfig;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Ready;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;

/** What a user of a released version may have written: a loop around the core, and a member. */
public final class Program {
    public static final class Sum implements StateMachine<Long, Long> {
        private long value;

        @Override
        public Long apply(Long number) {
            value += number;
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

    /** Says what each part did; the argument is a folder for data. */
    public static String run(Path folder) throws Exception {
        return core() + ", " + member(folder);
    }

    private static String core() throws Exception {
        MemoryStorage storage = new MemoryStorage();
        Random random = new Random(1);
        RawNode raw = new RawNode(RaftConfig.builder()
                .id(1)
                .electionTicks(10)
                .heartbeatTicks(1)
                .storage(storage)
                .codec(EtcdConfChangeCodec.INSTANCE)
                .random(random::nextInt)
                .build());
        raw.bootstrap(List.of(new Bootstrap.Peer(1, Bytes.EMPTY)));
        List<String> applied = new ArrayList<>();
        boolean proposed = false;
        for (int tick = 0; tick < 100; tick++) {
            raw.tick();
            if (raw.leader() == 1 && !proposed) {
                raw.propose("proposed".getBytes(StandardCharsets.UTF_8));
                proposed = true;
            }
            while (raw.hasReady()) {
                Ready ready = raw.ready();
                if (!ready.hardState().isEmpty()) {
                    storage.setHardState(ready.hardState());
                }
                storage.append(ready.entries());
                for (Entry entry : ready.committedEntries()) {
                    if (entry.type() != EntryType.NORMAL) {
                        raw.applyConfChange(EtcdConfChangeCodec.INSTANCE.decode(entry));
                    } else if (entry.data() != null) {
                        applied.add(new String(entry.data(), StandardCharsets.UTF_8));
                    }
                }
                raw.advance();
            }
        }
        return String.join(" ", applied);
    }

    private static String member(Path folder) throws Exception {
        try (Raft<Long, Long, Sum> raft = Raft.builder(new Sum(), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder)
                .tickInterval(Duration.ofMillis(20))
                .segmentBytes(65_536)
                .start()) {
            raft.propose(40L).get();
            raft.openSession().get().propose(2L).get();
            Member leader = raft.leader().orElseThrow();
            long sum = raft.read(Consistency.LEASE, machine -> machine.value, Duration.ofSeconds(30)).get();
            try {
                raft.transferLeadership(7).join();
                return "a stranger leads";
            } catch (CompletionException e) {
                return sum + " " + leader.role() + " " + ((RaftException) e.getCause()).kind();
            }
        }
    }
}
