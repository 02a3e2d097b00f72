package dev.coracle.transport.grpc.internal.libraries;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.transport.tcp.internal.support.ClassLoaderLeakGuard;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code .ci/embedding} runs real mixtures of versions. */
@Timeout(60)
class LibraryCompatibilityCheckTest {
    private static final Throwable FAILURE = new NoSuchFieldError("FIELD");

    @Test
    void theVersionsInTheCodeAreThoseOfTheBuild() {
        LibraryVersions found = LibraryVersions.find();
        assertThat(found.grpc().values()).hasSize(4).containsOnly(LibraryVersions.GRPC);
        assertThat(found.netty().values()).hasSize(7).containsOnly(LibraryVersions.NETTY);
        assertThat(found.areOurs()).isTrue();
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRehearsalSucceedsWithThem(boolean withServer) throws Exception {
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        GrpcSelfCheck.run(withServer, outcome);
        assertThat(outcome).isCompleted();
    }

    @Test
    void theRemedyIsTheNewestVersion() {
        String text = new LibraryVersions(
                        Map.of("grpc-core", "1.200.0", "grpc-netty", LibraryVersions.GRPC),
                        Map.of("netty-common", "4.1.100.Final"))
                .explain(FAILURE);
        assertThat(text)
                .contains("grpc-core 1.200.0", "grpc-netty " + LibraryVersions.GRPC, FAILURE.toString())
                .contains("<artifactId>grpc-bom</artifactId><version>1.200.0</version>")
                .doesNotContain("netty-bom");
    }

    @Test
    void nettyIsNamedIfGrpcAgrees() {
        String text = new LibraryVersions(
                        Map.of("grpc-netty", LibraryVersions.GRPC),
                        Map.of("netty-common", "4.1.100.Final", "netty-buffer", LibraryVersions.NETTY))
                .explain(FAILURE);
        assertThat(text)
                .contains("<artifactId>netty-bom</artifactId><version>" + LibraryVersions.NETTY)
                .doesNotContain("grpc-bom");
    }

    @Test
    void aCallerKeepsOnlyItsOwnThreadLocals() {
        FastThreadLocal<String> local = new FastThreadLocal<>();
        FastThreadLocal.removeAll();
        ClassLoaderLeakGuard.run(() -> local.set("Coracle's"));
        assertThat(local.isSet()).isFalse();

        local.set("the application's");
        ClassLoaderLeakGuard.run(local::get);
        assertThat(local.get()).isEqualTo("the application's");
        local.remove();
    }

    @ParameterizedTest
    @CsvSource({"1.60.1, true", "1.65.0, true", "1.65.1, false", "1.100.0, false", "unknown, false"})
    void recognizesVersionsOfGrpcThatAreTooOld(String version, boolean tooOld) {
        assertThat(new LibraryVersions(Map.of("grpc-core", version), Map.of()).isTooOld())
                .isEqualTo(tooOld);
    }
}
