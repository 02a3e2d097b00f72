package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Scans, and the first indexed searches after an added field, between a release and this version. */
@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MixedScansTest {
    @TempDir
    Path folder;

    private final ScanParticipant current = new ScanParticipant();
    private Process process;

    @AfterEach
    void end() throws InterruptedException {
        process.destroyForcibly().waitFor();
        current.close();
    }

    private Side start(Path version) throws IOException {
        process = Released.start(version, ScanParticipant.class);
        return Side.in(process);
    }

    private String search(Side leader, Side caller, int scans) throws Exception {
        String address = Ports.addresses(1).get(0);
        leader.perform("host", address, folder.toString());
        caller.perform("connect", address);
        return caller.perform("search", Integer.toString(scans));
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void aReleasedCallerGetsAResultOrTheReasonForARefusal(Path version) throws Exception {
        assertThat(search(current, start(version), 3000))
                .matches(
                        "scans: OVERLOADED RETRY where: .*\"unindexed\".*EntityType.index and \\[k99]; indexed: \\[k99]");
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void aReleasedLeaderServesThisVersionsSearches(Path version) throws Exception {
        assertThat(search(start(version), current, 20)).isEqualTo("scans: [k99]; indexed: [k99]");
    }
}
