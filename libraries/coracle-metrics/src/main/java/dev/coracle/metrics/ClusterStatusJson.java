package dev.coracle.metrics;

import dev.coracle.MemberReport;
import dev.coracle.SnapshotTransfer;
import dev.coracle.internal.management.status.JsonFields;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Formats the status page's data as JSON. IDs and terms are strings, because JavaScript's numbers cannot hold 64 bits.
 */
final class ClusterStatusJson {
    private ClusterStatusJson() {}

    /**
     * Returns the status page's data as a JSON object.
     *
     * @param store the key-value store's size and capacity, or null if the member has no store
     * @param hosts the health of the hosts' groups, or null if the member is not a host
     */
    static JsonFields of(
            String cluster,
            long self,
            boolean readOnly,
            List<MemberReport> reports,
            LoadAndEventHistory history,
            @Nullable JsonFields store,
            @Nullable Duration backupAge,
            @Nullable HostClusterHealth hosts) {
        ClusterHealth health = new ClusterHealth(reports, hosts != null);
        LoadAndEventHistory.Load load = history.load();
        List<SnapshotTransfer> transfers =
                reports.stream().flatMap(report -> report.transfers().stream()).toList();
        List<String> advice = reports.stream()
                .flatMap(report -> report.advice().stream())
                .distinct()
                .toList();
        return new JsonFields()
                .with("self", Long.toUnsignedString(self))
                .with("cluster", cluster)
                .with("readOnly", readOnly)
                .with("verdict", verdict(hosts == null ? health.verdict() : hosts.verdict(reports)))
                .with("members", array(reports, report -> member(report, health)))
                .with("problems", MemberReport.problems(reports))
                .with("advice", advice)
                .with("transfers", array(transfers, ClusterStatusJson::transfer))
                .with("backupAgeSeconds", backupAge == null ? null : Math.max(0, backupAge.toSeconds()))
                .with("store", store)
                .with("groups", hosts == null ? null : GroupStatusJson.of(hosts.own))
                .with("grid", hosts == null ? null : ReplicaGridJson.of(hosts))
                .with("placement", GroupStatusJson.placement(hosts == null ? null : hosts.placement))
                .with("entriesPerSecond", load.entries())
                .with("commitMicros", load.commitMicros())
                .with("events", array(history.events(), event -> event(event, hosts != null)));
    }

    private static JsonFields verdict(ClusterHealth.Verdict verdict) {
        return new JsonFields()
                .with("severity", word(verdict.severity()))
                .with("headline", verdict.headline())
                .with("detail", verdict.detail())
                .with("problems", verdict.problems());
    }

    private static JsonFields member(MemberReport report, ClusterHealth health) {
        ClusterHealth.Condition condition = health.condition(report);
        return new JsonFields()
                .with("id", Long.toUnsignedString(report.member().id()))
                .with("address", report.member().address())
                .with("role", word(health.role(report)))
                .with("severity", word(condition.severity()))
                .with("condition", condition.text())
                .with("silence", report.silence())
                .with("version", report.version())
                .with("release", report.release())
                .with("versionText", report.versionText())
                .with("term", Long.toUnsignedString(report.term()))
                .with("leaderForSeconds", report.leaderFor().toSeconds())
                .with("commit", report.commit())
                .with("applied", report.applied())
                .with("last", report.lastIndex())
                .with("snapshot", report.snapshotIndex())
                .with("groups", GroupStatusJson.counts(report.groups()))
                .with("usableBytes", report.usableBytes());
    }

    private static JsonFields transfer(SnapshotTransfer transfer) {
        return new JsonFields()
                .with("receiver", Long.toUnsignedString(transfer.receiver()))
                .with("sentBytes", transfer.sentBytes())
                .with("totalBytes", transfer.totalBytes());
    }

    private static JsonFields event(LoadAndEventHistory.Event event, boolean ofHosts) {
        return new JsonFields()
                .with("time", event.time().toString())
                .with("severity", word(event.severity()))
                .with("text", ofHosts ? event.text().replaceAll("\\bmember (?=\\d)", "host ") : event.text());
    }

    static <T> List<Object> array(List<T> items, Function<T, Object> format) {
        return items.stream().map(format).toList();
    }

    static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
