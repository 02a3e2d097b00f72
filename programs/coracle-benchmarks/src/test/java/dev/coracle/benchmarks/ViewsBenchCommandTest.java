package dev.coracle.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("slow")
class ViewsBenchCommandTest {
    @Test
    void printsEachMeasurementAndLeavesNothingBehind(@TempDir Path directory) {
        StringWriter out = new StringWriter();
        CommandLine command = new CommandLine(new ViewsBenchCommand()).setOut(new PrintWriter(out));

        assertThat(command.execute("--seconds=1", "--data-dir=" + directory)).isZero();
        assertThat(out.toString()).contains("one thread", "two threads", "without a scan", "rows scanned");
        assertThat(directory).isEmptyDirectory();
    }
}
