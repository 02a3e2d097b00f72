package dev.coracle.lab.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.lab.Lab;
import dev.coracle.testsupport.Jvm;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CoreBenchCommandTest {
    @Test
    void printsOneLinePerBenchmarkAndNoJmhProgress() throws Exception {
        String output = run("--only=Tick.follower", 0);

        assertThat(output.lines().filter(line -> line.contains("Tick")))
                .singleElement()
                .asString()
                .matches("Tick\\.follower +[0-9.,]+ +[0-9.,]+ +0");
        assertThat(output).doesNotContain("# ");
    }

    @Test
    void anUnknownBenchmarkNameIsAUsageError() throws Exception {
        assertThat(run("--only=Paddle", 2)).contains("--only: no benchmark has 'Paddle' in its name");
    }

    /** Uses a process of its own, because JMH needs Unsafe, which the other tests must do without. */
    private static String run(String option, int expectedStatus) throws Exception {
        Jvm jvm = Runtime.version().feature() >= 24 ? Jvm.small("--sun-misc-unsafe-memory-access=allow") : Jvm.small();
        Process process = new ProcessBuilder(jvm.command(Lab.class, "bench", "core", "--quick", option))
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(expectedStatus);
        return output;
    }
}
