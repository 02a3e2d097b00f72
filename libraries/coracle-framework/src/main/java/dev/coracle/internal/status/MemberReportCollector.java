package dev.coracle.internal.status;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftStatus;
import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.request.RetryAndDeadlineScheduler;
import dev.coracle.internal.settings.MemberTiming;
import dev.coracle.internal.world.Caller;
import dev.coracle.internal.world.World;
import dev.coracle.node.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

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
                    member.id() == status.id() ? new CompletableFuture<>() : MemberStatusRpc.ask(caller, member);
            if (member.id() == status.id()) {
                // Build this member's own report on the worker thread, because querying the free disk space may block.
                worker.execute(() -> report.complete(localStatus.report(status)));
            }
            timer.schedule(
                    () -> report.complete(MemberStatusRpc.silent(member, "no answer in time")),
                    Math.max(0, deadlineNanos - timing.nanoTime()));
            reports.add(report);
        }
        var unused = CompletableFuture.allOf(reports.toArray(CompletableFuture[]::new))
                .thenRun(() ->
                        reply.done(reports.stream().map(CompletableFuture::join).toList()));
    }
}
