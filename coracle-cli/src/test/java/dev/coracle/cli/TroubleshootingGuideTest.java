package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Operators search the page for the words of an error, so it must quote them as they are in the source. */
class TroubleshootingGuideTest {
    private static final Path ROOT = Path.of(System.getProperty("coracle.root"));
    private static final Pattern QUOTE = Pattern.compile("`([^`]+)`");
    private static final Pattern SEAM = Pattern.compile("\"\\s*\\+\\s*\"");
    private static final Pattern LITERAL = Pattern.compile("\"(?:[^\"\\\\\n]++|\\\\.)*+\"");

    @Test
    void everyQuotedTextIsInTheSource() throws IOException {
        String literals = literals();

        assertThat(quotedParts()).hasSizeGreaterThan(30);
        assertThat(quotedParts().stream().filter(part -> !literals.contains(part)))
                .as("texts that no source has")
                .isEmpty();
    }

    /** The quotes in the tables whose first column is "text", split where a part varies. */
    private static List<String> quotedParts() throws IOException {
        List<String> parts = new ArrayList<>();
        boolean inTable = false;
        for (String line : Files.readAllLines(ROOT.resolve("docs/guide/troubleshooting.md"))) {
            inTable = line.startsWith("| text |") || (inTable && line.startsWith("|"));
            if (inTable) {
                QUOTE.matcher(line.split("\\|")[1])
                        .results()
                        .forEach(quote -> parts.addAll(List.of(quote.group(1).split("…"))));
            }
        }
        return parts;
    }

    /** The string literals of the modules that members run. Those that are only split over lines are joined. */
    private static String literals() throws IOException {
        StringBuilder literals = new StringBuilder();
        for (String folder : List.of("engine", "libraries", "programs/coracle-server")) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(folder))) {
                for (Path file : files.filter(Files::isRegularFile)
                        .filter(path -> path.toString().replace('\\', '/').contains("/src/main/java/"))
                        .toList()) {
                    LITERAL.matcher(SEAM.matcher(Files.readString(file)).replaceAll(""))
                            .results()
                            .forEach(literal -> literals.append(literal.group()));
                }
            }
        }
        return literals.toString();
    }
}
