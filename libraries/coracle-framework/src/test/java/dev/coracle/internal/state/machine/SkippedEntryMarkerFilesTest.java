package dev.coracle.internal.state.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.settings.LogEntryToSkip;
import dev.coracle.internal.foundation.world.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SkippedEntryMarkerFilesTest {
    /** The names are a format. */
    @Test
    void theyFollowTheSettingsUntilARecovery(@TempDir Path directory) throws Exception {
        for (String name : List.of("skip.", "skip.7-0", "skip.07-1", "skip.x-1", "skip.7-99999999999999999999")) {
            Files.createFile(directory.resolve(name));
        }
        SkippedEntryMarkerFiles files = new SkippedEntryMarkerFiles(World.real().disk(), directory);

        files.update(List.of(new LogEntryToSkip(-1, 3)), -1, 20);
        files.update(List.of(new LogEntryToSkip(-1, 17), new LogEntryToSkip(-1, 21)), -1, 20);
        assertThat(directory.resolve("skip.ffffffffffffffff-17")).isEmptyFile();
        assertThat(files.indexes()).containsExactlyInAnyOrder(17L, 21L);

        files.update(List.of(), 8, 20);
        assertThat(files.indexes()).containsExactly(17L);
    }
}
