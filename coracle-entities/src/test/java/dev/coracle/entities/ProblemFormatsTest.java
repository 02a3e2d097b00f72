package dev.coracle.entities;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.internal.format.Answer;
import dev.coracle.entities.internal.format.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProblemFormatsTest {
    @Test
    void eachKindOfProblemKeepsItsBytes() throws IOException {
        HexFormat hex = HexFormat.of();
        List<Problem> problems = Stream.of(Problem.Kind.values())
                .map(kind -> new Problem(kind, kind == Problem.Kind.REFUSED ? "code" : "", "text"))
                .toList();
        List<String> fixture = Files.readAllLines(Path.of("src/test/resources/problems-1.txt"));

        assertThat(problems)
                .map(problem -> hex.formatHex(Answer.CODEC.encode(Answer.of(problem))))
                .isEqualTo(fixture);
        assertThat(fixture)
                .map(line -> Answer.CODEC.decode(hex.parseHex(line)).problem())
                .isEqualTo(problems);
    }
}
