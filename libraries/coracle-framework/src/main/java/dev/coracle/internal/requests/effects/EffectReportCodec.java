package dev.coracle.internal.requests.effects;

import dev.coracle.DeletionReport;
import dev.coracle.Usage;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.GapReport;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.effects.PendingEffect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes and decodes the reports about a group's effects. Each decoder ignores trailing bytes, so that later versions
 * can add fields.
 */
public final class EffectReportCodec {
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
                .int64(status.returned())
                .int32(status.usage().size());
        status.usage()
                .forEach(each -> out.text(each.name()).int64(each.usedBytes()).int64(each.limitBytes()));
        writeGaps(
                status.gaps(),
                out.bool(status.copyHeld()).bool(status.recorded()).int64(status.refusedTimers()));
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
        long timers = in.int64("timers");
        Duration overdue = Duration.ofMillis(in.int64("overdue"));
        long keys = in.int64("keys");
        long returned = in.int64("returned");
        List<Usage> usage = new ArrayList<>();
        for (int left = in.count("usage", 1); left > 0; left--) {
            usage.add(new Usage(in.text("name"), in.int64("usedBytes"), in.int64("limitBytes")));
        }
        return new EffectsStatus(
                active,
                held,
                backlogs,
                timers,
                overdue,
                keys,
                returned,
                usage,
                in.bool("copyHeld"),
                in.bool("recorded"),
                in.int64("refusedTimers"),
                readGaps(in),
                in.hasMore() ? in.int64("parked") : 0,
                in.hasMore() ? in.int64("waitingMessages") : 0,
                in.hasMore() ? in.int64("tasks") : 0,
                in.hasMore() ? in.int64("retryingTasks") : 0,
                in.hasMore() ? in.int64("droppedMessages") : 0,
                Duration.ofMillis(in.hasMore() ? in.int64("keyRetention") : 0),
                in.hasMore() && in.bool("keyRetentionShortened"));
    }

    public static byte[] encode(GapReport report) {
        ByteWriter out = new ByteWriter();
        writeGaps(report.gaps(), out);
        return writeProblems(report.problems(), out)
                .bool(report.hasGoneGroups())
                .toByteArray();
    }

    public static GapReport decodeGaps(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        return new GapReport(readGaps(in), readProblems(in), in.bool("hasGoneGroups"));
    }

    public static byte[] encode(DeletionReport report) {
        ByteWriter out =
                new ByteWriter().bool(report.existed()).int32(report.dropped().size());
        report.dropped().forEach((group, status) -> {
            ByteWriter part = new ByteWriter();
            write(status, part);
            out.text(group).bytes(part.toByteArray());
        });
        return writeProblems(report.problems(), out).toByteArray();
    }

    /** Decodes the response to the deletion of a group or a set of shards. */
    public static DeletionReport decodeDeletion(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        boolean existed = in.bool("found");
        Map<String, EffectsStatus> dropped = new TreeMap<>();
        for (int left = in.count("dropped", 1); left > 0; left--) {
            dropped.put(in.text("group"), readStatus(new ByteReader(in.bytes("status"))));
        }
        return new DeletionReport(existed, dropped, readProblems(in));
    }

    private static void writeGaps(List<Gap> gaps, ByteWriter out) {
        out.int32(gaps.size());
        for (Gap gap : gaps) {
            PendingEffect.writeId(gap.delivered(), out.text(gap.sender()).text(gap.recipient()));
            PendingEffect.writeId(gap.received(), out).text(gap.text());
        }
    }

    private static List<Gap> readGaps(ByteReader in) throws MalformedException {
        List<Gap> gaps = new ArrayList<>();
        for (int left = in.count("gaps", 1); left > 0; left--) {
            gaps.add(new Gap(
                    in.text("sender"),
                    in.text("recipient"),
                    PendingEffect.readId(in),
                    PendingEffect.readId(in),
                    in.text("text")));
        }
        return gaps;
    }

    private static ByteWriter writeProblems(Map<String, String> problems, ByteWriter out) {
        out.int32(problems.size());
        problems.forEach((group, problem) -> out.text(group).text(problem));
        return out;
    }

    private static Map<String, String> readProblems(ByteReader in) throws MalformedException {
        Map<String, String> problems = new TreeMap<>();
        for (int left = in.count("problems", 1); left > 0; left--) {
            problems.put(in.text("group"), in.text("problem"));
        }
        return problems;
    }
}
