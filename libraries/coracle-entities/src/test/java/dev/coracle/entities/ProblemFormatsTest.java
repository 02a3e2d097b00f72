package dev.coracle.entities;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.ShardResponse;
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
        List<RequestFailureReason> problems = Stream.of(RequestFailureReason.Kind.values())
                .map(kind ->
                        new RequestFailureReason(kind, kind == RequestFailureReason.Kind.REFUSED ? "code" : "", "text"))
                .toList();
        List<String> fixture = Files.readAllLines(Path.of("src/test/resources/problems-1.txt"));

        assertThat(problems)
                .map(problem -> hex.formatHex(ShardResponse.CODEC.encode(ShardResponse.of(problem))))
                .isEqualTo(fixture);
        assertThat(fixture)
                .map(line -> ShardResponse.CODEC.decode(hex.parseHex(line)).problem())
                .isEqualTo(problems);
    }
}
