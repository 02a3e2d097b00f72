package dev.coracle.internal.state.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Topic;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.state.machine.EntryEnvelope;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which differences between the calls of a command change its digest. The timers x and y exist, and s is a set of two shards. */
class EffectCollectorTest {
    private static final String MIXED =
            "cancel y; send s 1; emit b; at q 7; send s 0; cancel z; emit a; at p 5; cancel x";

    private static EffectState after(int level, String calls) {
        EffectState state = new EffectState();
        state.origin = new EventSourceIdentity(1, "sender", true, 9);
        state.outboxes.resolve("s", 2);
        state.digests.start(1);
        state.normalizing = level >= 9;
        run(state, 2, "at x 1; at y 2");
        state.digests.recordTo(2);
        run(state, 3, calls);
        return state;
    }

    private static void run(EffectState state, long index, String calls) {
        EffectCollector<String> effects =
                new EffectCollector<>(state, Codec.utf8(), EntryInfo.of(index, Instant.EPOCH), 1);
        for (String call : calls.split("; ", -1)) {
            String[] words = call.split(" ", -1);
            long number = words.length > 2 ? Long.parseLong(words[2]) : -1;
            switch (words[0]) {
                case "at" -> effects.schedule(words[1], Instant.ofEpochMilli(number), "");
                case "cancel" -> effects.cancel(words[1]);
                case "emit" -> effects.emit(Topic.of(words[1], Codec.utf8()), "");
                case "send" -> effects.send(new Recipient<>(words[1], "t", Codec.utf8(), command -> 0, number), "");
                default -> assertThat(call).isEqualTo("nothing");
            }
        }
        effects.commit();
        effects.close();
        state.digests.endEntry(index);
    }

    private static String snapshot(EffectState state) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        state.pin().writeTo(out);
        return HexFormat.of().formatHex(out.toByteArray());
    }

    @ParameterizedTest
    @CsvSource({
        "cancel x; cancel y, cancel y; cancel x",
        "cancel x; cancel x, cancel x",
        "cancel missing, nothing",
        "cancel missing; at a 5, at a 5",
        "at a 5; cancel a, nothing",
        "at x 5; cancel x, cancel x",
        "cancel x; at x 5, at x 5",
        "at a 9; at a 5, at a 5",
        "at a 5; at b 5; at a 5, at b 5; at a 5",
        "at a 5; at b 6, at b 6; at a 5",
        "at a 5; cancel x, cancel x; at a 5",
        "send a; send b, send b; send a",
        "send s 0; send s 1, send s 1; send s 0"
    })
    void theSameOutcomeGivesTheSameDigestAndSnapshotFromLevel9On(String first, String second) throws IOException {
        assertThat(snapshot(after(9, first))).isEqualTo(snapshot(after(9, second)));
        assertThat(after(8, first).nextDigest(0)).isNotEqualTo(after(8, second).nextDigest(0));
    }

    @ParameterizedTest
    @CsvSource({
        "cancel x, nothing",
        "cancel x, cancel y",
        "at x 1, nothing",
        "at a 5, at a 6",
        "at a 5; cancel a, cancel a; at a 5",
        "at a 5; at b 5, at b 5; at a 5",
        "emit a, emit a; emit a",
        "emit a; emit b, emit b; emit a",
        "send a, send a; send a",
        "send s 0; send s 2, send s 2; send s 0",
        "send unresolved 0; send unresolved 1, send unresolved 1; send unresolved 0"
    })
    void anotherOutcomeGivesAnotherDigest(String first, String second) {
        assertThat(after(9, first).nextDigest(0)).isNotEqualTo(after(9, second).nextDigest(0));
    }

    /** The expected bytes are stored in logs and snapshots, so they must never change. */
    @Test
    void theFormatsOfLevel9() throws IOException {
        byte[] entry = new EffectLogEntry.StartNormalizing().encode();
        assertThat(entry).containsExactly(4, 17);
        assertThat(EntryEnvelope.RequireVersion.in(entry)).isEqualTo(CompatibilityVersion.NORMALIZED_EFFECTS);

        String fixture = """
                000001f3040000000000000001000673656e6465720100000000000000090000000000000000000000000000000000000000
                0000000100017300000002000000040000016100000000000000000000000000000000000000000000000001000000000000
                0001000000000000000300000001000000000000000000000000000000000000016200000000000000000000000000000000
                000000000000000001000000000000000100000000000000030000000000000000000000000000000000000000010003732f
                3000000000000000000000000000000000000000000000000001000000000000000100000000000000030000000000000000
                0000000000000000000000110000000000000000000000000000000174010003732f31000000000000000000000000000000
                0000000000000000000100000000000000010000000000000003000000010000000000000000000000000000001100000000
                0000000100000000000000017400000002000000000000000100000000000000030000000200000000000000050000000263
                7000000000000000000000000100000000000000030000000300000000000000070000000263710000000000000000000000
                000000000000000002000000000000000300000001000000000000000384566afdbee6ba7e00000000000000000000000000
                00000000000000
                """.replace("\n", "");
        assertThat(snapshot(after(9, MIXED))).isEqualTo(fixture);
        EffectState restored = new EffectState();
        restored.restore(new ByteArrayInputStream(HexFormat.of().parseHex(fixture)));
        assertThat(restored.isNormalizing()).isTrue();
        assertThat(snapshot(restored)).isEqualTo(fixture);
    }

    /** The value was computed by the release of level 8. */
    @Test
    void theDigestOfLevel8KeepsItsMeaning() {
        assertThat(after(8, MIXED).nextDigest(0).digest()).isEqualTo(-425486812988228193L);
    }
}
