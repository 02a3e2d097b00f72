package dev.coracle.internal.foundation.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.testsupport.Mutations;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LenientResultDecoderTest {
    sealed interface Earlier {
        record Line(int cents) implements Earlier {}

        record Page(List<Line> lines, Map<String, Optional<Earlier>> named, Line first, Earlier last)
                implements Earlier {}
    }

    sealed interface Later {
        record Line(int cents, Extra extra) implements Later {}

        record Page(List<Line> lines, Map<String, Optional<Later>> named, Line first, Later last, String note)
                implements Later {}
    }

    record Extra(float rate, Integer count, char sign, Instant time, byte[] raw, long[] all, Set<TimeUnit> units) {}

    private static final Codec<List<Earlier>> EARLIER = Codec.list(Codec.nullable(Codec.records(Earlier.class)));
    private static final Codec<List<Later>> LATER = Codec.list(Codec.nullable(Codec.records(Later.class)));
    private static final Earlier.Line KNOWN = new Earlier.Line(5);
    private static final Later.Line LINE = new Later.Line(
            5, new Extra(1.5f, 3, '+', Instant.EPOCH, new byte[3], new long[] {7}, Set.of(TimeUnit.DAYS)));
    private static final byte[] NESTED = LATER.encode(Arrays.asList(
            new Later.Page(List.of(LINE, LINE), Map.of("a", Optional.of(LINE)), LINE, LINE, "new"), null));

    @Test
    void unknownComponentsAtTheEndNeedNoShapeAndCommandsStayStrict() {
        byte[] bytes = LATER.encode(List.of(new Later.Page(List.of(), Map.of(), null, LINE, "new"), LINE));

        assertThat(LenientResultDecoder.decode(EARLIER, bytes))
                .containsExactly(new Earlier.Page(List.of(), Map.of(), null, KNOWN), KNOWN);
        assertThatThrownBy(() -> EARLIER.decode(bytes)).hasMessageContaining("update this node");
    }

    @Test
    void unknownFieldsInTheMiddleNeedTheWritersSchema() {
        assertThatThrownBy(() -> LenientResultDecoder.decode(EARLIER, NESTED))
                .matches(LenientResultDecoder::needsShape);
        assertThatThrownBy(() -> LenientResultDecoder.decode(EARLIER, NESTED, LenientResultDecoder.shapeOf(EARLIER)))
                .matches(LenientResultDecoder::needsShape);

        assertThat(LenientResultDecoder.decode(EARLIER, NESTED, LenientResultDecoder.shapeOf(LATER)))
                .containsExactly(
                        new Earlier.Page(List.of(KNOWN, KNOWN), Map.of("a", Optional.of(KNOWN)), KNOWN, KNOWN), null);
    }

    @Test
    void damagedResultsAreRefused() {
        Mutations mutations = new Mutations("results with unknown components", 1);
        CodecSchema written = LenientResultDecoder.shapeOf(LATER);
        CodecSchema known = LenientResultDecoder.shapeOf(EARLIER);
        for (int round = 0; round < 3000; round++) {
            try {
                LenientResultDecoder.decode(
                        EARLIER, UnknownResultFieldStripper.trim(mutations.mutated(NESTED), written, known));
            } catch (RuntimeException e) {
                assertThat(e).isInstanceOfAny(IllegalArgumentException.class, DateTimeException.class);
            }
        }
    }
}
