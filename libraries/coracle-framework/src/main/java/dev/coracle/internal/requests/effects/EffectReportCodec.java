package dev.coracle.internal.requests.effects;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.DeletionReport;
import dev.coracle.Usage;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.GapReport;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.state.effects.PendingEffect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes the reports about a group's effects. Each decoder ignores trailing bytes, so that later versions
 * can add fields.
 */
public final class EffectReportCodec {
    private static final WireFormat<List<Usage>> USAGE = WireFormat.listOf("usage", fieldsOf(Usage.class));

    private static final WireFormat<List<Gap>> GAPS = WireFormat.listOf(
            "gaps",
            new WireFormat<>(
                    (gap, out) -> {
                        PendingEffect.writeId(
                                gap.delivered(), out.text(gap.sender()).text(gap.recipient()));
                        PendingEffect.writeId(gap.received(), out).text(gap.text());
                    },
                    in -> new Gap(
                            in.text("sender"),
                            in.text("recipient"),
                            PendingEffect.readId(in),
                            PendingEffect.readId(in),
                            in.text("text"))));

    static final WireFormat<EffectsStatus> STATUS =
            new WireFormat<>(EffectReportCodec::write, EffectReportCodec::readStatus);

    private static final WireFormat<Map<String, EffectsStatus>> DROPPED =
            WireFormat.mapOf("dropped", WireFormat.text("group"), STATUS.delimited("status"));

    private static final WireFormat<Map<String, String>> PROBLEMS =
            WireFormat.mapOf("problems", WireFormat.text("group"), WireFormat.text("problem"));

    public static final WireFormat<GapReport> GAP_REPORT = new WireFormat<>(
            (report, out) -> PROBLEMS.write(report.problems(), GAPS.write(report.gaps(), out))
                    .bool(report.hasGoneGroups()),
            in -> new GapReport(GAPS.read(in), PROBLEMS.read(in), in.bool("hasGoneGroups")));

    public static final WireFormat<DeletionReport> DELETION = new WireFormat<>(
            (report, out) ->
                    PROBLEMS.write(report.problems(), DROPPED.write(report.dropped(), out.bool(report.existed()))),
            in -> new DeletionReport(in.bool("found"), DROPPED.read(in), PROBLEMS.read(in)));

    private EffectReportCodec() {}

    static void write(EffectsStatus status, ByteWriter out) {
        out.bool(status.active())
                .bool(status.publishersHeld())
                .int32(status.backlogs().size());
        for (EffectsStatus.Backlog backlog : status.backlogs()) {
            out.bool(backlog.kind() == EffectsStatus.Kind.EVENTS)
                    .text(backlog.name())
                    .int64(backlog.count())
                    .int64(backlog.age().toMillis());
            PendingEffect.writeId(backlog.newest(), PendingEffect.writeId(backlog.oldest(), out))
                    .text(backlog.problem());
        }
        out.int64(status.timers())
                .int64(status.overdue().toMillis())
                .int64(status.keys())
                .int64(status.returned());
        USAGE.write(status.usage(), out)
                .bool(status.copyHeld())
                .bool(status.recorded())
                .int64(status.refusedTimers());
        GAPS.write(status.gaps(), out);
        boolean hasRetention = !status.keyRetention().isZero();
        boolean hasDropped = status.droppedMessages() > 0 || hasRetention;
        if (status.parked() > 0 || status.waitingMessages() > 0 || status.tasks() > 0 || hasDropped) {
            out.int64(status.parked()).int64(status.waitingMessages());
        }
        if (status.tasks() > 0 || hasDropped) {
            out.int64(status.tasks()).int64(status.retryingTasks());
        }
        if (hasDropped) {
            out.int64(status.droppedMessages());
        }
        if (hasRetention) {
            out.int64(status.keyRetention().toMillis()).bool(status.keyRetentionShortened());
        }
    }

    static EffectsStatus readStatus(ByteReader in) throws MalformedException {
        boolean active = in.bool("active");
        boolean held = in.bool("held");
        List<EffectsStatus.Backlog> backlogs = new ArrayList<>();
        for (int left = in.count("backlogs", 1); left > 0; left--) {
            backlogs.add(new EffectsStatus.Backlog(
                    in.bool("events") ? EffectsStatus.Kind.EVENTS : EffectsStatus.Kind.MESSAGES,
                    in.text("name"),
                    in.int64("count"),
                    Duration.ofMillis(in.int64("age")),
                    PendingEffect.readId(in),
                    PendingEffect.readId(in),
                    in.text("problem")));
        }
        return new EffectsStatus(
                active,
                held,
                backlogs,
                in.int64("timers"),
                Duration.ofMillis(in.int64("overdue")),
                in.int64("keys"),
                in.int64("returned"),
                USAGE.read(in),
                in.bool("copyHeld"),
                in.bool("recorded"),
                in.int64("refusedTimers"),
                GAPS.read(in),
                in.hasMore() ? in.int64("parked") : 0,
                in.hasMore() ? in.int64("waitingMessages") : 0,
                in.hasMore() ? in.int64("tasks") : 0,
                in.hasMore() ? in.int64("retryingTasks") : 0,
                in.hasMore() ? in.int64("droppedMessages") : 0,
                Duration.ofMillis(in.hasMore() ? in.int64("keyRetention") : 0),
                in.hasMore() && in.bool("keyRetentionShortened"));
    }
}
