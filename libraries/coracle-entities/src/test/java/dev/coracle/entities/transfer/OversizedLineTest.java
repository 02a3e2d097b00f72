package dev.coracle.entities.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.internal.json.JsonObjectReader;
import dev.coracle.testsupport.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class OversizedLineTest {
    private record Line(String start, IntFunction<String> part, String end) {}

    private static final List<Line> LINES = List.of(
            new Line("\"€", i -> "x".repeat(1000), "\""),
            new Line("1", i -> "0".repeat(1000), ""),
            new Line("{\"", i -> "x".repeat(1000), "\":1}"),
            new Line("[", i -> "\"€" + "x".repeat(1000) + "\",", "1]"),
            new Line("[", i -> "{\"a\":{\"a\":{\"a\":{\"a\":1}}}},", "1]"),
            new Line("{", i -> "\"" + i + "\":1,", "\"a\":1}"),
            new Line("{", i -> "\"" + i + "x".repeat(100_000) + "\":1,", "\"a\":1}"));

    /** Writes each kind of line to the given file, and prints why the reader refuses it. */
    public static void main(String[] arguments) throws IOException {
        Path file = Path.of(arguments[0]);
        for (Line line : LINES) {
            try (Writer out = Files.newBufferedWriter(file)) {
                out.write("{\"state\":" + line.start);
                for (int i = 0, chars = 0; chars < 50_000_000; i++) {
                    String part = line.part.apply(i);
                    out.write(part);
                    chars += part.length();
                }
                out.write(line.end + "}");
            }
            try (InputStream in = Files.newInputStream(file)) {
                new JsonObjectReader(in).next();
            } catch (IOException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    @Test
    void aLineOf50MegabytesIsRefusedWithinAHeapOf256(@TempDir Path folder) throws Exception {
        Process reader = new ProcessBuilder(Jvm.with("-Xmx256m")
                        .command(getClass(), folder.resolve("line").toString()))
                .redirectErrorStream(true)
                .start();
        String output = new String(reader.getInputStream().readAllBytes(), UTF_8);
        assertThat(reader.waitFor()).as(output).isZero();
        assertThat(output.lines().filter(line -> line.startsWith("line 1: is too large")))
                .as(output)
                .hasSameSizeAs(LINES);
    }
}
