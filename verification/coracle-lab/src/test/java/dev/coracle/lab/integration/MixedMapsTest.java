package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** A client of the newest release uses maps whose schemas are temporary. */
@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@EnabledIfSystemProperty(named = "coracle.release.jars", matches = ".+", disabledReason = "run by .ci/run long")
class MixedMapsTest {
    @Test
    @NeedsReleases
    void neitherVersionMisreadsAMapThatWasEmpty() throws Exception {
        try (Store store = Store.builder()
                .requestTimeout(Duration.ofSeconds(60))
                .start(member -> member.raftAddress("127.0.0.1:0").inMemory())) {
            Side current = new MapParticipant(store);
            for (int i = 0; i < 256; i++) {
                current.perform("put", "permanent-" + i, "Price");
            }
            Process process = Released.start(
                    Released.newest().get(0),
                    MapParticipant.class,
                    store.member().orElseThrow().raftAddress());
            try {
                Side released = Side.in(process);
                assertThat(current.perform("put", "read", "Price")).isEqualTo("right");
                assertThat(released.perform("get", "read", "Price")).isEqualTo("right");
                assertThat(released.perform("get", "read", "Swapped")).isEqualTo("refused");
                assertThat(released.perform("put", "read", "Swapped")).isEqualTo("refused");
                assertThat(current.perform("put", "written", "Price")).isEqualTo("right");
                assertThat(released.perform("put", "written", "Price")).isEqualTo("right");

                store.map("written", Codec.utf8()).remove("rope");
                store.map("read", Codec.utf8()).remove("rope");
                Op.Get schema = Op.get(Span.of("coracle:map-schema:read"));
                Await.until(() -> store.keys().get(schema).join().count() == 0);

                assertThat(current.perform("put", "read", "Swapped")).isEqualTo("right");
                assertThat(released.perform("get", "read", "Price")).isEqualTo("refused");
                assertThat(released.perform("put", "written", "Price")).isEqualTo("right");
                assertThat(current.perform("get", "written", "Swapped")).isEqualTo("refused");
                assertThat(current.perform("put", "written", "Price")).isEqualTo("right");
            } finally {
                process.destroyForcibly().waitFor();
            }
        }
    }
}
