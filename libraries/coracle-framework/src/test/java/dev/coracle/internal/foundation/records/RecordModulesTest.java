package dev.coracle.internal.foundation.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which records of a module can be encoded. */
@Tag("slow")
@Tag("jdk")
class RecordModulesTest {
    private static final String LIBRARIES = System.getProperty("java.class.path");

    private static final Map<String, String> SOURCES = Map.of(
            "module-info.java",
            "module shop { requires dev.coracle; exports shop.api; opens shop.opened to dev.coracle; }",
            "shop/api/Visible.java",
            "package shop.api; public record Visible(int value) {}",
            "shop/opened/Opened.java",
            "package shop.opened; public class Opened { record Hidden(int value) {}"
                    + " public static Class<? extends Record> type() { return Hidden.class; }"
                    + " public static Record value() { return new Hidden(5); } }",
            "shop/closed/Closed.java",
            "package shop.closed; public record Closed(int value) {}",
            "shop/Main.java",
            """
            package shop;

            import dev.coracle.Codec;

            public class Main {
                @SuppressWarnings("unchecked")
                static void print(Class<? extends Record> type, Record value) {
                    Codec<Record> codec = (Codec<Record>) Codec.records(type);
                    System.out.println(codec.decode(codec.encode(value)));
                }

                public static void main(String[] args) {
                    print(shop.api.Visible.class, new shop.api.Visible(4));
                    print(shop.opened.Opened.type(), shop.opened.Opened.value());
                    try {
                        Codec.records(shop.closed.Closed.class);
                    } catch (IllegalArgumentException e) {
                        System.out.println(e.getMessage());
                    }
                }
            }
            """);

    @Test
    void packagesThatAreNeitherExportedNorOpenedAreNamed(@TempDir Path directory) throws Exception {
        Path classes = directory.resolve("classes");
        List<String> arguments = new ArrayList<>(List.of("-p", LIBRARIES, "-d", classes.toString()));
        for (Map.Entry<String, String> source : SOURCES.entrySet()) {
            Path file = directory.resolve(source.getKey());
            Files.createDirectories(file.getParent());
            arguments.add(Files.writeString(file, source.getValue()).toString());
        }
        int status = ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(System.out, System.err, arguments.toArray(String[]::new));
        assertThat(status).isZero();

        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-p",
                        classes + File.pathSeparator + LIBRARIES,
                        "-m",
                        "shop/shop.Main")
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(output.lines())
                .containsExactly(
                        "Visible[value=4]",
                        "Hidden[value=5]",
                        "Closed: its module must allow reflection with \"opens shop.closed to dev.coracle;\""
                                + " in the module-info of shop");
        assertThat(process.waitFor()).isZero();
    }
}
