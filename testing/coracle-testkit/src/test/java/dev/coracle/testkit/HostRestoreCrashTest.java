package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.StateMachine;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedHost.Source;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import dev.coracle.sim.SimDisk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restore of a host, with a power cut at each disk operation in turn. */
@Tag("long")
class HostRestoreCrashTest {
    private static final Path DATA = Path.of("/data");

    private static final class Echo implements StateMachine<Long, Long> {
        @Override
        public Long apply(Long command) {
            return command;
        }

        @Override
        public PinnedState snapshot() {
            return out -> out.write(1);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void anInterruptedRestoreIsCompleteOrCanBeRepeated(@TempDir Path directory) throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (RaftHost host = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30))
                .shards("carts", GroupType.of("echo", name -> new Echo(), Codec.int64(), Codec.int64()), 2)
                .start()) {
            host.backup(backup);
        }
        World real = World.real();
        boolean completed = false;
        for (int at = 1; !completed; at++) {
            SimDisk sim = new SimDisk();
            World world = new World(real.clock(), sim.process(), new Random(at), real.threads(), real.networks());
            sim.setFault(SimDisk.dyingAt(at));
            try {
                FrameworkAccess.get()
                        .restoreHost(
                                DATA,
                                StoreRevisions.LARGE,
                                world,
                                Source.host(new ByteArrayInputStream(backup.toByteArray())));
                completed = true;
            } catch (IOException | StorageException e) {
                assertThat(e).hasStackTraceContaining("the power is off");
            }
            sim.crash(new Random(at)::nextInt);
            sim.clearFault();
            if (!world.disk().exists(DATA.resolve("cluster"))) {
                assertThat(completed).isFalse();
                FrameworkAccess.get()
                        .restoreHost(
                                DATA,
                                StoreRevisions.LARGE,
                                world,
                                Source.host(new ByteArrayInputStream(backup.toByteArray())));
            }
            try (StoppedHost restored = FrameworkAccess.get().openHost(DATA, world)) {
                ByteArrayOutputStream again = new ByteArrayOutputStream();
                restored.backup(again);
                assertThat(restored.groups())
                        .as("power cut at operation %d", at)
                        .hasSize(2);
                assertThat(again.size()).isGreaterThan(backup.size());
            }
        }
    }
}
