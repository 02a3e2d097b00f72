package dev.coracle.internal.hosts.replicas;

import dev.coracle.GroupCounts;
import dev.coracle.Usage;
import dev.coracle.internal.management.status.WarningClassifier;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * Summarizes the status samples of all replicas on a host as a few warnings and counts.
 *
 * @param elsewhere the number of groups that run only on other hosts
 */
record ReplicaStatusSummary(long host, List<ReplicaStatusSample> samples, int elsewhere) {
    /** The length to which the summary's two lists are cut: the groups that have warnings, and the resource limits. */
    private static final int MAX_LISTED = 5;

    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        sumUp(
                ReplicaStatusSample::hasStopped,
                (first, more) ->
                        "has stopped" + andMore(more, "as has", "as have") + "; `cluster groups` shows the cause",
                warnings);
        sumUp(
                ReplicaStatusSample::isLeaderless,
                (first, more) -> "knows no leader" + andMore(more, "nor does", "nor do"),
                warnings);
        sumUp(
                sample -> sample.isBehind(host)
                        && !WarningClassifier.hangs(sample.status().warnings()),
                (first, more) -> "is catching up" + andMore(more, "as is", "as are") + ": " + first.delay(),
                warnings);
        List<ReplicaStatusSample> warning = matching(
                        sample -> !sample.status().warnings().isEmpty())
                .stream()
                .sorted(Comparator.comparing(
                        sample -> !WarningClassifier.hangs(sample.status().warnings())))
                .toList();
        List<Warnings.Warning> all =
                new ArrayList<>(Warnings.of(Reason.NONE, warnings).entries());
        int listed = warning.size() > MAX_LISTED + 1 ? MAX_LISTED : warning.size();
        for (ReplicaStatusSample sample : warning.subList(0, listed)) {
            Warnings.from(sample.status().warnings()).entries().forEach(each -> all.add(quote(sample, each)));
        }
        if (warning.size() > listed) {
            String text = warning.size() - listed + Reason.MORE_REPLICAS_WARN.words() + "; `cluster groups` lists them";
            all.add(new Warnings.Warning(Reason.MORE_REPLICAS_WARN, text));
        }
        return new Warnings(all);
    }

    private static Warnings.Warning quote(ReplicaStatusSample sample, Warnings.Warning warning) {
        Reason reason = switch (warning.reason()) {
            case HANGS, DISK_HANGS, DISK_FULL -> Reason.REPLICA_STALLS;
            case AWAITS_VOTE -> Reason.REPLICA_AWAITS_VOTE;
            default -> Reason.REPLICA_WARNS;
        };
        return new Warnings.Warning(
                reason,
                subject(sample).stripTrailing()
                        + Reason.REPLICA_WARNS.words()
                        + WarningClassifier.ofReplica(warning.text()));
    }

    /**
     * Adds a single warning that covers all replicas that meet a condition. The warning names the first such replica,
     * and says how many others there are.
     */
    private void sumUp(
            Predicate<ReplicaStatusSample> condition,
            BiFunction<ReplicaStatusSample, Integer, String> text,
            List<String> warnings) {
        List<ReplicaStatusSample> found = matching(condition);
        if (!found.isEmpty()) {
            warnings.add(subject(found.get(0)) + text.apply(found.get(0), found.size() - 1));
        }
    }

    static String andMore(int more, String singular, String plural) {
        return more == 0 ? "" : ", " + (more == 1 ? singular : plural) + " " + more + " more";
    }

    static String subject(ReplicaStatusSample sample) {
        return Reason.AWAITS_REPLICA.words() + '"' + sample.status().name() + "\" ";
    }

    GroupCounts counts() {
        Predicate<ReplicaStatusSample> leads = sample -> sample.status().leader() == host;
        return new GroupCounts(
                matching(sample -> sample.status().clusterId() != 0).size() + elsewhere,
                matching(leads).size(),
                matching(leads.and(ReplicaStatusSummary::stalls)).size(),
                matching(ReplicaStatusSample::isLeaderless).size(),
                matching(ReplicaStatusSample::hasStopped).size(),
                matching(sample -> sample.isBehind(host)).size());
    }

    private static boolean stalls(ReplicaStatusSample sample) {
        List<String> warnings = sample.status().warnings();
        return WarningClassifier.hangs(warnings) || WarningClassifier.storesNothing(warnings);
    }

    /**
     * Returns the usage of the few resource limits that are closest to being reached, across all replicas on this host.
     * Each item's name is prefixed with the name of its group.
     */
    List<Usage> usage() {
        return samples.stream()
                .flatMap(sample -> sample.usage().stream()
                        .map(each -> new Usage(
                                sample.status().name() + ": " + each.name(), each.usedBytes(), each.limitBytes())))
                .sorted(Comparator.comparingDouble(each -> -(double) each.usedBytes() / Math.max(1, each.limitBytes())))
                .limit(MAX_LISTED)
                .toList();
    }

    private List<ReplicaStatusSample> matching(Predicate<ReplicaStatusSample> condition) {
        return samples.stream().filter(condition).toList();
    }
}
