package dev.coracle.wal;

import static dev.coracle.wal.LogFixture.GROUP;
import static dev.coracle.wal.LogFixture.SMALL;
import static dev.coracle.wal.LogFixture.entries;
import static dev.coracle.wal.LogFixture.state;
import static dev.coracle.wal.WalLogStoreTest.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.raft.HardState;
import dev.coracle.sim.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A log whose files are taken away while it is open goes on to write them, and must not say that anything is durable. */
class RemovedLogTest {
    private enum Trouble {
        REMOVED {
            @Override
            void make(Disk others, Path file) throws IOException {
                others.delete(file);
            }
        },
        MOVED {
            @Override
            void make(Disk others, Path file) throws IOException {
                others.rename(file, file.resolveSibling("old"));
            }
        },
        REPLACED {
            @Override
            void make(Disk others, Path file) throws IOException {
                others.delete(file);
                others.open(file, Disk.Mode.CREATE_NEW).close();
            }
        };

        /** What another process does to a file. */
        abstract void make(Disk others, Path file) throws IOException;
    }

    private final SimDisk disk = new SimDisk();
    private final LogFixture log = new LogFixture(disk.process(), Path.of("/data"), SMALL);

    @ParameterizedTest
    @EnumSource
    void nothingIsDurableAnyMore(Trouble trouble) throws Exception {
        try (WalLogStore store = log.open()) {
            store.append(GROUP, state(1, 1, 0), entries(1, 1, 1, 10));
            store.sync();
            trouble.make(disk.process(), log.wal.resolve(segment(0, 0)));

            store.append(GROUP, HardState.EMPTY, entries(1, 2, 2, 10));
            assertThatThrownBy(store::sync)
                    .isInstanceOf(StorageException.class)
                    .hasMessageContaining("/data/wal/" + segment(0, 0) + " is gone, or another file has its name");
            assertThatThrownBy(store::sync).as("for good").hasMessageContaining("is gone");
        }
    }

    @Test
    void aCutAfterTheRemovalSaysTheSame() throws Exception {
        try (WalLogStore store = log.open()) {
            Disk others = disk.process();
            for (String name : others.list(log.wal)) {
                others.delete(log.wal.resolve(name));
            }
            others.delete(log.wal);
            assertThatThrownBy(() -> {
                        store.append(GROUP, state(1, 1, 0), entries(1, 1, 70, 1_000));
                        store.sync();
                    })
                    .hasMessageContaining("is gone");
        }
        assertThat(disk.process().exists(log.wal)).isFalse();
    }
}
