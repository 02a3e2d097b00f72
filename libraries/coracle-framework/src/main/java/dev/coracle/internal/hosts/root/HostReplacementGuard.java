package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.text.Reason;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a joining host that would replace a former host at the same address, if removing the former host would cost a
 * group its majority. The removal is permanent, whereas the former host's data may still exist, for example on a volume
 * that was not mounted. Thread-safe.
 */
final class HostReplacementGuard {

    private static final int MAX_NAMED_GROUPS = 5;

    /**
     * How long the warning about a refused join stays in the status, as a multiple of the request timeout. A joining
     * host retries within this time, so the warning stays for as long as the host keeps trying.
     */
    private static final int WARNING_TIMEOUTS = 2;

    private record Refused(long former, String text, long atNanos) {}

    private final Supplier<GroupCatalogueState> catalogue;
    private final Supplier<Membership> membership;
    private final ReplicaReportCollector reportCollector;
    private final MemberTiming timing;

    private volatile @Nullable Refused last;

    HostReplacementGuard(
            Supplier<GroupCatalogueState> catalogue,
            Supplier<Membership> membership,
            ReplicaReportCollector reportCollector,
            MemberTiming timing) {
        this.catalogue = catalogue;
        this.membership = membership;
        this.reportCollector = reportCollector;
        this.timing = timing;
    }

    /**
     * Checks whether the host {@code former} may be removed. The future completes with the reason why not, or with the
     * empty string if it may.
     */
    CompletableFuture<String> refusal(long former, long deadlineNanos) {
        List<GroupMetadata> groupMetadata = catalogue.get().groupsOn(former);
        List<Long> others = membership.get().table().members().keySet().stream()
                .filter(id -> id != former)
                .toList();
        long nanos = Math.max(1, Math.min(GroupAddressBook.TIMEOUT.toNanos(), (deadlineNanos - timing.nanoTime()) / 3));
        return reportCollector
                .ask(groupMetadata.isEmpty() ? List.of() : others, Duration.ofNanos(nanos))
                .thenApply(answers -> {
                    List<String> groups = groupMetadata.stream()
                            .filter(group -> decidesMajority(former, voters(group, answers), others))
                            .map(GroupMetadata::name)
                            .toList();
                    return groups.isEmpty() ? "" : refuse(former, groups);
                });
    }

    private static List<Long> voters(GroupMetadata group, ReplicaReportCollector.Answers answers) {
        return answers.of(group).entrySet().stream()
                // Ignore a replica that does not list itself as a voter. Such a replica is still being moved to its
                // host, so its list of voters may be the group's initial one.
                .filter(each -> each.getValue().lastVoters().contains(each.getKey()))
                .map(Map.Entry::getValue)
                .max(Comparator.comparingLong(report -> report.status().applied()))
                .map(ReplicaReport::lastVoters)
                .orElseGet(() -> group.hosts().stream()
                        .filter(host -> host != group.target())
                        .toList());
    }

    private static boolean decidesMajority(long former, List<Long> voters, List<Long> others) {
        return voters.contains(former)
                && voters.stream().filter(others::contains).count() == voters.size() / 2;
    }

    private String refuse(long former, List<String> groups) {
        String text = MemberIds.hostNameOf(former) + " had this address, and "
                + Reason.FORMER_HOST_NEEDED.words()
                + ": "
                + String.join(", ", groups.subList(0, Math.min(MAX_NAMED_GROUPS, groups.size())))
                + (groups.size() > MAX_NAMED_GROUPS ? " and " + (groups.size() - MAX_NAMED_GROUPS) + " more" : "")
                + ". Start it with its volume. If that is gone, run `cluster remove --lost " + former
                + "`, and then recover or restore those groups";
        last = new Refused(former, text, timing.nanoTime());
        return text;
    }

    List<String> warnings() {
        Refused refused = last;
        MemberTable.Details former =
                refused == null ? null : membership.get().table().member(refused.former);
        return refused == null
                        || former == null
                        || timing.nanoTime() - refused.atNanos > WARNING_TIMEOUTS * timing.requestNanos()
                ? List.of()
                : List.of("a new host waits to join at " + former.address() + ": " + refused.text);
    }
}
