package dev.coracle.internal.requests.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.DeletionReport;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.GapReport;
import dev.coracle.effects.PendingTimer;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.MessageDeliveryPositions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The bytes of the calls about effects, as the first version of level 8 wrote them. */
class CallFormatsTest {
    private static final EffectId ID = new EffectId(2, 9, 1);

    @Test
    void requestsAndRepliesKeepTheirBytes() throws Exception {
        List<Gap> gaps = List.of(new Gap("a", "b", ID, EffectId.NONE, "lost"));
        EffectsStatus status = new EffectsStatus(
                true,
                true,
                List.of(),
                1,
                Duration.ZERO,
                2,
                3,
                List.of(),
                true,
                true,
                4,
                gaps,
                0,
                0,
                0,
                0,
                0,
                Duration.ZERO,
                false);
        List<String> lines = List.of(
                line(
                        "deletion",
                        EffectReportCodec.DELETION.encode(
                                new DeletionReport(true, Map.of("a", status), Map.of("b", "silent")))),
                line("gaps", EffectReportCodec.GAP_REPORT.encode(new GapReport(gaps, Map.of("b", "silent"), true))),
                line(
                        "positions",
                        exchange(
                                EffectQueryTask.positionsOf("a"),
                                new MessageDeliveryPositions(7, Map.of("b", ID), Map.of(8L, ID)))),
                line("receipt", exchange(EffectQueryTask.receiptFor("b", 7), new DeliveryReceipt(ID, 5))),
                line("count", exchange(new EffectQueryTask<>(EffectQueryTask.EVENT_COUNT, "topic", ID, null), 3L)),
                line(
                        "timers",
                        exchange(
                                new EffectQueryTask<>(EffectQueryTask.TIMERS, "", ID, null),
                                List.of(new PendingTimer("t", Instant.ofEpochMilli(6), ID)))));

        assertThat(lines).isEqualTo(Files.readAllLines(Path.of("src/test/resources/effect-calls.txt")));
    }

    @Test
    void theStatusOfEntitiesKeepsItsBytes() throws Exception {
        EffectsStatus status = new EffectsStatus(
                true,
                false,
                List.of(),
                1,
                Duration.ZERO,
                2,
                3,
                List.of(),
                false,
                true,
                4,
                List.of(),
                5,
                6,
                0,
                0,
                0,
                Duration.ZERO,
                false);
        byte[] fixture = Files.readAllBytes(Path.of("src/test/resources/effects-status-parked"));
        ByteWriter out = new ByteWriter();
        EffectReportCodec.write(status, out);

        assertThat(out.toByteArray()).isEqualTo(fixture);
        assertThat(EffectReportCodec.readStatus(new ByteReader(fixture))).isEqualTo(status);
    }

    @Test
    void theRetentionOfKeysFollowsAllEarlierFieldsOfAStatus() throws Exception {
        String counters = "0".repeat(3 * 2 * Long.BYTES);
        byte[] earlier = Files.readAllBytes(Path.of("src/test/resources/effects-status-parked"));
        byte[] fixture = HexFormat.of().parseHex(HexFormat.of().formatHex(earlier) + counters + "000000000036ee8001");

        EffectsStatus status = EffectReportCodec.readStatus(new ByteReader(fixture));
        ByteWriter out = new ByteWriter();
        EffectReportCodec.write(status, out);

        assertThat(status.keyRetention()).isEqualTo(Duration.ofHours(1));
        assertThat(status.keyRetentionShortened()).isTrue();
        assertThat(out.toByteArray()).isEqualTo(fixture);
    }

    /** A request, followed by its answer. */
    private static <T> byte[] exchange(EffectQueryTask<T> task, T answer) {
        ByteWriter out = new ByteWriter();
        task.write(out);
        task.writeResult(answer, out);
        return out.toByteArray();
    }

    private static String line(String name, byte[] bytes) {
        return name + " " + HexFormat.of().formatHex(bytes);
    }
}
