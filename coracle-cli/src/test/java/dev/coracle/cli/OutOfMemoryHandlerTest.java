package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Jvm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

@Tag("slow")
@Timeout(60)
class OutOfMemoryHandlerTest {
    /** Who hears of the error. */
    enum Hearer {
        /** The thread, which does not catch it. */
        NOBODY,
        /** Somebody who logs it, as what a task failed with. */
        LOG,
        /** Somebody who logs it by way of the JDK, as gRPC does. */
        LOG_OF_THE_JDK
    }

    /** A process that goes on whatever its threads come to. */
    static final class Program {
        public static void main(String[] arguments) {
            LoggingConfigurer.configure(null);
            new Thread(() -> hear(Hearer.valueOf(arguments[0]))).start();
            while (true) {
                LockSupport.park();
            }
        }

        private static void hear(Hearer hearer) {
            OutOfMemoryError error = new OutOfMemoryError("thrown on purpose by a test");
            switch (hearer) {
                case NOBODY -> throw error;
                case LOG -> LoggerFactory.getLogger("web").warn("{} failed", "it", new ExecutionException(error));
                case LOG_OF_THE_JDK ->
                    java.util.logging.Logger.getLogger("io.grpc")
                            .log(java.util.logging.Level.WARNING, "it failed", error);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aProcessWithoutMemoryExitsWithAMessage(Hearer hearer) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(Jvm.with().command(Program.class, hearer.name()))
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .endsWith("coracle: out of memory. Start it again with a larger heap, for example with"
                            + " JAVA_TOOL_OPTIONS=-Xmx2g\n");
            assertThat(process.waitFor()).isEqualTo(1);
        } finally {
            process.destroyForcibly();
        }
    }
}
