package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.internal.requests.local.InitialSnapshotMarkerFile;
import dev.coracle.node.StorageException;
import dev.coracle.sim.SimDisk;
import dev.coracle.sim.SimDisk.Operation;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A disk fault never makes a new founder look like one that may have applied commands. */
class InitialSnapshotMarkerFileTest {
    private static final byte[] STATE = {7, 8, 9};

    private final SimDisk disk = new SimDisk();

    private InitialSnapshotMarkerFile marker() {
        return new InitialSnapshotMarkerFile(disk.process(), Path.of("/data"));
    }

    private void failAll(Operation failing) {
        disk.setFault((operation, path) -> {
            if (operation == failing) {
                throw new IOException("a disk fault");
            }
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"CREATE_DIRECTORY", "OPEN", "WRITE", "SYNC", "SYNC_DIRECTORY"})
    void aFailedCreationIsReported(Operation failing) {
        failAll(failing);
        assertThatThrownBy(marker()::create)
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll("initial-snapshot", "a disk fault", "free space");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void theMarkSurvivesFailedWrites(int writtenBytes) throws Exception {
        InitialSnapshotMarkerFile marker = marker();
        marker.create();
        disk.setFault((operation, path) -> {
            if (operation == Operation.WRITE) {
                throw new SimDisk.ShortWriteException(writtenBytes);
            }
        });
        assertThat(marker.writeState(STATE)).isFalse();
        marker.markUnchanged();
        disk.crashKeeping(change -> true);
        assertThat(marker().isMarkedUnchanged()).isTrue();
    }

    @Test
    void aCopyReplacesTheMarkUntilItIsDiscarded() throws Exception {
        InitialSnapshotMarkerFile marker = marker();
        marker.create();
        assertThat(marker.writeState(STATE)).isTrue();
        assertThat(marker.readState()).isEqualTo(STATE);
        assertThat(marker.isMarkedUnchanged()).isFalse();

        marker.markUnchanged();
        disk.crashKeeping(change -> false);
        assertThat(marker().readState()).isNull();
        assertThat(marker().isMarkedUnchanged()).isTrue();
    }

    @Test
    void aCopyIsDiscardedEvenIfNothingCanBeWritten() throws Exception {
        InitialSnapshotMarkerFile marker = marker();
        marker.create();
        assertThat(marker.writeState(STATE)).isTrue();
        failAll(Operation.WRITE);
        marker.markUnchanged();
        assertThat(marker.readState()).isNull();
    }

    @Test
    void anUnreadableFileIsNotTakenForAnEmptyOne() throws Exception {
        InitialSnapshotMarkerFile marker = marker();
        marker.create();
        failAll(Operation.READ);
        assertThatThrownBy(marker::isMarkedUnchanged).hasMessageContainingAll("cannot read", "initial-snapshot");
        assertThatThrownBy(marker::readState).isInstanceOf(StorageException.class);
    }
}
