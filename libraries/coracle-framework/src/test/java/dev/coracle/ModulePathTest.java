package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ModulePathTest {
    /** What a member and its libraries come from, in the versions that Maven resolved. */
    private static final String LIBRARIES = System.getProperty("java.class.path");

    private static final String MODULE = "module counter { requires dev.coracle; }";
    private static final String MAIN = """
            package counter;

            import dev.coracle.Codec;
            import dev.coracle.Raft;
            import dev.coracle.StateMachine;
            import java.io.InputStream;

            public class Main implements StateMachine<Long, Long> {
                long value;

                public Long apply(Long number) {
                    return value += number;
                }

                public PinnedState snapshot() {
                    return out -> out.write(Codec.int64().encode(value));
                }

                public void restore(InputStream in) throws java.io.IOException {
                    value = Codec.int64().decode(in.readAllBytes());
                }

                public static void main(String[] args) throws Exception {
                    var builder = Raft.builder(new Main(), Codec.int64(), Codec.int64());
                    try (var first = builder.raftAddress("127.0.0.1:0").inMemory().start()) {
                        var joining = Raft.builder(new Main(), Codec.int64(), Codec.int64());
                        try (var second = joining.raftAddress("127.0.0.1:0").inMemory().join(first.raftAddress()).start()) {
                            second.propose(42L).get();
                            System.out.println("counted " + first.read(counter -> counter.value).get());
                        }
                    }
                }
            }
            """;

    @TempDir
    Path directory;

    @Test
    void aModuleThatRequiresTheFrameworkCompilesAndRuns() throws Exception {
        Path moduleInfo = Files.writeString(directory.resolve("module-info.java"), MODULE);
        Path main = Files.writeString(directory.resolve("Main.java"), MAIN);
        Path classes = directory.resolve("classes");
        int status = ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(
                        System.out,
                        System.err,
                        "-p",
                        LIBRARIES,
                        "-d",
                        classes.toString(),
                        moduleInfo.toString(),
                        main.toString());
        assertThat(status).isZero();

        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-p",
                        classes + File.pathSeparator + LIBRARIES,
                        "-m",
                        "counter/counter.Main")
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(output).contains("counted 42");
        assertThat(process.waitFor()).isZero();
    }
}
