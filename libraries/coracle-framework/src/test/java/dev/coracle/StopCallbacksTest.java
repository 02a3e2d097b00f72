package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code close} waits for the callbacks of {@code stopped}, unless they wait for it. */
@Tag("slow")
@Timeout(60)
class StopCallbacksTest {
    private static final String GAVE_UP = "shutdown stopped waiting";

    /** Closes members in the ways in which programs do. A wait that runs out shows in the log. */
    public static final class Program {
        private Program() {}

        public static void main(String[] arguments) throws Exception {
            var first = start();
            var second = start();
            Phaser bothDown = new Phaser(2);
            CompletableFuture<?> closedEachOther = CompletableFuture.allOf(
                    first.stopped().thenRun(() -> {
                        first.close();
                        new Thread(second::close).start();
                        bothDown.arriveAndAwaitAdvance();
                        second.close();
                    }),
                    second.stopped().thenRun(() -> {
                        bothDown.arriveAndAwaitAdvance();
                        first.close();
                    }));
            first.close();
            closedEachOther.join();

            var cleaning = start();
            Thread hook = new Thread(cleaning::close);
            Runtime.getRuntime().addShutdownHook(hook);
            var unused = cleaning.stopped().thenRun(() -> {
                Await.until(
                        "the hook waits for this callback",
                        () -> Stream.of(hook.getStackTrace())
                                .anyMatch(frame -> frame.getClassName().endsWith(".ShutdownCallbackRunner")));
                System.out.println("cleaned up");
            });

            var exiting = start();
            Runtime.getRuntime().addShutdownHook(new Thread(exiting::close));
            unused = exiting.stopped().thenRun(() -> System.exit(7));
            exiting.close();
        }

        private static Raft<String, Long, Journal> start() throws Exception {
            return Raft.builder(new Journal(), Codec.utf8(), Codec.int64())
                    .raftAddress("127.0.0.1:0")
                    .inMemory()
                    .start();
        }
    }

    @Test
    void aProcessCleansUpAndNoCallbackWaitsForItself() throws Exception {
        Process process = new ProcessBuilder(Jvm.with().command(Program.class))
                .redirectErrorStream(true)
                .start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(output).contains("cleaned up").doesNotContain(GAVE_UP);
            assertThat(process.waitFor()).as(output).isEqualTo(7);
        } finally {
            process.destroyForcibly();
        }
    }
}
