package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ManualSecurityTest {
    private static final Path DOCS = Path.of(System.getProperty("coracle.root"), "docs");
    private static final Pattern EXAMPLE = Pattern.compile("(?ms)^```.*?^```|(^ {4}[^\\n]*\\n)+");
    private static final Pattern LISTENS_BEYOND_LOOPBACK =
            Pattern.compile("(?i)raft[-_]?addr(ess)?[(\"=: ]+(?!127\\.|localhost)[\\w.-]+:\\d");

    @Test
    void everyExampleThatListensBeyondLoopbackUsesTls() throws IOException {
        List<String> examples = new ArrayList<>();
        try (Stream<Path> files = Files.walk(DOCS)) {
            for (Path page :
                    files.filter(file -> file.toString().endsWith(".md")).toList()) {
                EXAMPLE.matcher(Files.readString(page)).results().forEach(found -> examples.add(found.group()));
            }
        }
        assertThat(examples)
                .filteredOn(LISTENS_BEYOND_LOOPBACK.asPredicate())
                .isNotEmpty()
                .allSatisfy(example -> assertThat(example).containsPattern("(?i)tls[-_]?file|--cert |\\.tls\\("));
    }
}
