package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.cli.manual.Program.Run;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the tutorials in real processes, which must print what the pages show, apart from the numbers. */
@Tag("long")
class TutorialsTest {
    @TempDir
    Path folder;

    @Test
    void theLockPassesOnWhenItsHolderIsKilledAndIsLostWithTheMajority() throws IOException {
        Page page = withFreePorts("docs/guide/first-lock.md");
        try (Program program = startThree(page, "Billing")) {
            Run first = awaitOutput(program, page, 0);
            first.kill();
            Run second = awaitOutput(program, page, 1);
            assertThat(numbers(second, "token").get(0))
                    .isGreaterThan(numbers(first, "token").get(0));

            program.living().stream().filter(run -> !run.equals(second)).forEach(Run::kill);
            awaitOutput(program, page, 2);
        }
    }

    @Test
    void theCountGoesOnWhenTheLeaderIsKilled() throws IOException {
        Page page = withFreePorts("docs/guide/first-state-machine.md");
        try (Program program = startThree(page, "Counting")) {
            Run leader = awaitOutput(program, page, 0);
            // The page shows a successor that has counted as a follower.
            for (Run run : program.living()) {
                program.await(List.of(run), "a sum", lines -> lines.stream().anyMatch(line -> line.startsWith("sum")));
            }
            leader.kill();
            awaitOutput(program, page, 1);

            Run again = program.start(leader.argument());
            program.await(List.of(again), output(page, 2), lines -> shows(lines, output(page, 2)));

            List<Long> sums = new ArrayList<>(numbers(leader, "sum"));
            for (Run run : program.living()) {
                assertThat(numbers(run, "sum")).isSorted();
                sums.addAll(numbers(run, "sum"));
            }
            assertThat(sums).doesNotHaveDuplicates();
        }
    }

    private Program startThree(Page page, String mainClass) throws IOException {
        Program program = new Program(page, mainClass, folder);
        for (String id : List.of("1", "2", "3")) {
            program.start(id);
        }
        return program;
    }

    private static Run awaitOutput(Program program, Page page, int block) throws IOException {
        return program.await(output(page, block), lines -> shows(lines, output(page, block)));
    }

    private static String output(Page page, int block) {
        return page.blocks("text").get(block).code();
    }

    /** Whether the lines of {@code output} are among {@code lines} in their order, with any numbers. */
    private static boolean shows(List<String> lines, String output) {
        var printed = lines.stream().map(TutorialsTest::shape).iterator();
        return output.lines().map(TutorialsTest::shape).allMatch(wanted -> {
            while (printed.hasNext()) {
                if (printed.next().equals(wanted)) {
                    return true;
                }
            }
            return false;
        });
    }

    private static String shape(String line) {
        return line.replaceAll("\\d+", "0");
    }

    private static List<Long> numbers(Run run, String word) throws IOException {
        return Page.matches(Pattern.compile("\\b" + word + " (\\d+)"), String.join("\n", run.lines())).stream()
                .map(Long::valueOf)
                .toList();
    }

    private static Page withFreePorts(String name) throws IOException {
        String text = Page.read(name).text();
        while (text.contains("127.0.0.1:61")) {
            text = text.replaceFirst("127\\.0\\.0\\.1:61\\d+", Ports.address());
        }
        return new Page(name, text);
    }
}
