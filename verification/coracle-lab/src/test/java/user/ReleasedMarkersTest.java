package user;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.effects.Once;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.lab.integration.Till;
import dev.coracle.server.testing.NeedsReleases;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import user.Bookings.FileSum;
import user.Bookings.InPlace;
import user.Bookings.Totals;
import user.Bookings.V2;

/** Opens the directories in which 68db01a5 left an initial snapshot, or the marker of a clean stop. */
@Tag("slow")
@NeedsReleases
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored members listen on 127.91.2.1")
class ReleasedMarkersTest {
    private StoredData data;

    @BeforeEach
    void unpack(@TempDir Path folder) throws Exception {
        data = StoredData.unpack("markers", "127.91.2.1:21001", folder);
    }

    @ParameterizedTest
    @ValueSource(strings = {"founder", "lost", "early"})
    void aStateInAFileIsNotReplayedTwice(String directory) throws Exception {
        for (int start = 0; start < 2; start++) {
            FileSum sum = new FileSum(data.folder().resolve(directory + ".sum"));
            try (var raft =
                    data.member(directory, sum, Codec.int64(), Codec.int64()).start()) {
                assertThat(raft.read(FileSum::value).join())
                        .hasToString(data.expected().get(directory));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"clean", "changed"})
    void theFilesOfACleanStopAreReusedUnlessTheyHaveChanged(String directory) throws Exception {
        Path totals = data.folder().resolve(directory + "/state/work/totals");
        boolean isChanged = directory.equals("changed");
        if (isChanged) {
            Files.write(totals, Bookings.TOTALS.encode(new Totals(1, 1)));
        }
        try (var raft = startInPlace(directory)) {
            assertThat(raft.read(InPlace::text).join())
                    .isEqualTo(data.expected().get(directory));
            assertThat(raft.read(machine -> machine.restored).join()).isEqualTo(isChanged);
            assertThat(retry(raft)).isEqualTo(data.expected().get(directory + ".key"));
            raft.snapshot().join();
        }

        Files.delete(totals);
        try (var raft = startInPlace(directory)) {
            assertThat(retry(raft) + ", " + raft.read(InPlace::text).join())
                    .isEqualTo(data.expected().get(directory + ".again"));
        }
    }

    /** Starts at the time of writing, when the idempotency keys were still valid. */
    private Raft<V2.Booking, String, InPlace> startInPlace(String directory) throws Exception {
        long aheadMillis = Long.parseLong(data.expected().get("time")) - System.currentTimeMillis();
        return FrameworkAccess.get()
                .start(data.member(directory, new InPlace(), Bookings.COMMANDS, Codec.utf8()), Till.world(aheadMillis));
    }

    private static String retry(Raft<V2.Booking, String, InPlace> raft) {
        return raft.propose(new V2.Booking(4, 400), Once.key("third")).join();
    }

    @Test
    void aHostHasItsGroup() throws Exception {
        try (RaftHost host = data.host("host").group("sum", Bookings.IN_PLACE).start()) {
            assertThat(host.client("sum", Bookings.IN_PLACE)
                            .propose(new V2.Booking(0, 0))
                            .join())
                    .isEqualTo(data.expected().get("host"));
        }
    }
}
