package dev.coracle.internal.management.status;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftStatus;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.node.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Collects the reports of this member and all others. */
public final class MemberReportCollector {
    private final MemberStatusProvider localStatus;
    private final Caller caller;
    private final World.Worker worker;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    public MemberReportCollector(
            MemberStatusProvider localStatus,
            Caller caller,
            World.Worker worker,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.localStatus = localStatus;
        this.caller = caller;
        this.worker = worker;
        this.timer = timer;
        this.timing = timing;
    }

    public void collect(long deadlineNanos, Reply<List<MemberReport>> reply) {
        localStatus.status(
                deadlineNanos,
                ReplyCallbackFactory.onDone(
                        reply, status -> timer.schedule(() -> collectReports(status, deadlineNanos, reply), 0)));
    }

    private void collectReports(RaftStatus status, long deadlineNanos, Reply<List<MemberReport>> reply) {
        List<CompletableFuture<MemberReport>> reports = new ArrayList<>();
        for (Member member : status.members()) {
            CompletableFuture<MemberReport> report =
                    member.id() == status.id() ? ownReport(status) : MemberStatusRpc.ask(caller, member);
            timer.schedule(
                    () -> report.complete(MemberStatusRpc.silent(member, "no answer in time")),
                    Math.max(0, deadlineNanos - timing.nanoTime()));
            reports.add(report);
        }
        Map<Long, MemberReport> renewed = new ConcurrentHashMap<>();
        renewWhileWaiting(status.id(), reports, renewed);
        var unused = CompletableFuture.allOf(reports.toArray(CompletableFuture[]::new))
                .thenRun(() -> reply.done(reports.stream()
                        .map(CompletableFuture::join)
                        .map(report -> renewed.getOrDefault(report.member().id(), report))
                        .toList()));
    }

    /** Builds the report on the worker thread, because querying the free disk space may block. */
    private CompletableFuture<MemberReport> ownReport(RaftStatus status) {
        CompletableFuture<MemberReport> report = new CompletableFuture<>();
        worker.execute(() -> report.complete(localStatus.report(status)));
        return report;
    }

    /** Asks the responsive members again while a frozen one delays the result, which would otherwise predate a failover. */
    private void renewWhileWaiting(
            long self, List<CompletableFuture<MemberReport>> reports, Map<Long, MemberReport> renewed) {
        Consumer<MemberReport> keep = report -> {
            if (report.isAnswered()) {
                renewed.put(report.member().id(), report);
            }
        };
        Runnable renew = () -> {
            if (timer.isClosed() || reports.stream().allMatch(CompletableFuture::isDone)) {
                return;
            }
            localStatus.status(
                    timing.requestDeadlineNanos(),
                    ReplyCallbackFactory.of(
                            status -> worker.execute(() -> keep.accept(localStatus.report(status))), failure -> {}));
            for (CompletableFuture<MemberReport> report : reports) {
                if (report.isDone()
                        && report.join().isAnswered()
                        && report.join().member().id() != self) {
                    var unused =
                            MemberStatusRpc.ask(caller, report.join().member()).thenAccept(keep);
                }
            }
            renewWhileWaiting(self, reports, renewed);
        };
        timer.schedule(renew, timing.electionNanos());
    }
}
