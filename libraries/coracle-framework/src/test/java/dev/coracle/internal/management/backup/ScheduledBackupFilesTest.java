package dev.coracle.internal.management.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.coracle.BackupTarget;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.state.machine.MemberTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScheduledBackupFilesTest {
    private static final String NAME = "coracle-20270102T030405Z-bac0de0000000001-000042-ffffffff-00000007.backup";

    @TempDir
    Path directory;

    @Test
    void namesKeepTheirFormat() {
        assertThat(ScheduledBackupName.parse(NAME))
                .contains(new ScheduledBackupName(
                        Instant.parse("2027-01-02T03:04:05Z"), 0xbac0de0000000001L, 42, List.of(-1, 7)));
        assertThat(List.of(NAME + ".tmp", "keep-" + NAME, NAME.replace("0102T", "0231T"), ""))
                .allMatch(name -> ScheduledBackupName.parse(name).isEmpty());
    }

    @Test
    void aMutatedNameIsIgnoredOrParsedExactly() {
        for (int i = 0; i < NAME.length(); i++) {
            for (char c = 0; c < 128; c++) {
                String name = NAME.substring(0, i) + c + NAME.substring(i + 1);
                ScheduledBackupName.parse(name)
                        .ifPresent(parsed -> assertThat(parsed).hasToString(name));
            }
        }
    }

    @Test
    void theBackupsOfReplacedMembersAreDeleted() throws IOException {
        BackupTarget target = new DirectoryBackupTarget(directory, () -> -1, 0);
        for (int member : List.of(1, 2, 3, 8)) {
            target.store(nameBy(member), out -> {});
        }
        GroupMemberIdentity self = new GroupMemberIdentity(Dialect.NATIVE, 7, "", "", 4, 4);
        new ScheduledBackupListing(target, self, MemberTable.EMPTY).deleteAllButNewest(1);
        assertThat(target.list()).containsExactly(nameBy(3), nameBy(8));
    }

    private static String nameBy(int member) {
        return new ScheduledBackupName(Instant.EPOCH, 7, member, List.of(member, member + 1)).toString();
    }

    @Test
    void aFileAppearsOnlyWhenCompleteAndIsNeverOverwritten() throws IOException {
        BackupTarget target = new DirectoryBackupTarget(directory, () -> -1, 0);
        target.store(NAME, out -> {
            out.write('a');
            out.flush();
            assertThat(target.list()).doesNotContain(NAME);
        });
        assertThatIOException().isThrownBy(() -> target.store(NAME, out -> out.write('b')));
        assertThat(target.list()).containsExactly(NAME);
        assertThat(directory.resolve(NAME)).hasContent("a");
    }

    @Test
    void aBackupIsAbandonedBeforeItFillsTheDiskOfTheLog() {
        long reserved = Long.MAX_VALUE / 2;
        BackupTarget target = new DirectoryBackupTarget(directory, () -> reserved + 10, reserved);
        assertThatIOException()
                .isThrownBy(() -> target.store(NAME, out -> out.write(new byte[11])))
                .withMessageContaining("for the log");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aFullLogDiskDoesNotPreventABackupToAnotherVolume() throws IOException {
        new DirectoryBackupTarget(directory, () -> 0, 1000).store(NAME, out -> out.write('a'));
        assertThat(directory.resolve(NAME)).hasContent("a");
    }
}
