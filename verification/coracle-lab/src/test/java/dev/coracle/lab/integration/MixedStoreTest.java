package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** A store rolls from the newest release to this version and back, until it requires level 11. */
@Tag("long")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@EnabledIfSystemProperty(named = "coracle.release.jars", matches = ".+", disabledReason = "run by .ci/run long")
class MixedStoreTest {
    @TempDir
    Path folder;

    private final List<String> addresses = Ports.addresses(3);
    private final Map<String, Side> sides = new HashMap<>();
    private int writes;

    @Test
    @NeedsReleases
    void rollsForwardAndBackUntilTheLevelIsRaised() throws Exception {
        Process process = Released.start(Released.newest().get(0), StoreParticipant.class);
        try (StoreParticipant current = new StoreParticipant()) {
            Side released = Side.in(process);
            String first = addresses.get(0);
            for (String address : addresses) {
                assertThat(start(released, address, address.equals(first) ? "" : first))
                        .isEqualTo("done");
            }
            for (Side next : List.of(current, released, current)) {
                rollTo(next);
            }

            Side.requireLevel11(first);
            assertAllServe();
            current.perform("stop", first);
            assertThat(start(released, first, "")).contains("start the version that wrote it, or a newer one");
            assertThat(start(current, first, "")).isEqualTo("done");
            assertAllServe();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    private String start(Side side, String address, String seed) throws Exception {
        sides.put(address, side);
        return side.perform(
                "start",
                address,
                folder.resolve("s" + addresses.indexOf(address)).toString(),
                seed);
    }

    /** Each member changes its version with a snapshot and later entries in its directory, and then leads. */
    private void rollTo(Side next) throws Exception {
        for (String address : addresses) {
            Side before = sides.get(address);
            before.perform("snapshot", address);
            before.perform("write", address, "key-" + ++writes);
            before.perform("stop", address);
            assertThat(start(next, address, "")).isEqualTo("done");
            Await.until("the member leads", () -> Boolean.parseBoolean(next.perform("lead", address)));
            assertAllServe();
            assertThat(next.perform("verify", address)).isEqualTo("[]");
        }
    }

    private void assertAllServe() throws Exception {
        for (String address : addresses) {
            Side side = sides.get(address);
            side.perform("write", address, "key-" + ++writes);
            for (int i = 1; i <= writes; i++) {
                assertThat(side.perform("read", address, "key-" + i)).isEqualTo(String.valueOf(i));
            }
        }
    }
}
