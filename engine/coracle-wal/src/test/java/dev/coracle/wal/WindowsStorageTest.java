package dev.coracle.wal;

import dev.coracle.testsupport.WindowsFileSystemExtension;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** The tests of the log and the snapshots again, under the rules of Windows. */
@Tag("slow")
@ExtendWith(WindowsFileSystemExtension.class)
class WindowsStorageTest {
    @Nested
    class LogContract extends WalContractTest {}

    @Nested
    class Log extends WalLogStoreTest {}

    @Nested
    class SnapshotContract extends FileSnapshotContractTest {}

    @Nested
    class Snapshots extends FileSnapshotStoreTest {}

    @Nested
    class DamagedLogs extends DamagedLogTest {}

    @Nested
    class Repairs extends WalRepairTest {}
}
