package dev.coracle.metrics;

import dev.coracle.MemberReport;
import dev.coracle.SnapshotTransfer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats the status page's data as JSON. IDs and terms are strings, because JavaScript's numbers cannot hold 64 bits.
 */
final class ClusterStatusJson {
    private ClusterStatusJson() {}

    /**
     * Returns the status page's data as a JSON object.
     *
     * @param store the key-value store's size and capacity, as JSON
     * @param hosts the health of the hosts' groups, or null if the member is not a host
     */
    static String of(
            String cluster,
            long self,
            boolean readOnly,
            List<MemberReport> reports,
            LoadAndEventHistory history,
            String store,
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
        return "{\"self\":" + quoted(Long.toUnsignedString(self))
                + ",\"cluster\":" + quoted(cluster)
                + ",\"readOnly\":" + readOnly
                + ",\"verdict\":"
                + verdict(hosts == null ? health.verdict() : hosts.verdict(reports))
                + ",\"members\":" + array(reports, report -> member(report, health))
                + ",\"problems\":" + array(MemberReport.problems(reports), ClusterStatusJson::quoted)
                + ",\"advice\":" + array(advice, ClusterStatusJson::quoted)
                + ",\"transfers\":" + array(transfers, ClusterStatusJson::transfer)
                + ",\"backupAgeSeconds\":" + (backupAge == null ? "null" : Math.max(0, backupAge.toSeconds()))
                + ",\"store\":" + store
                + ",\"groups\":" + (hosts == null ? "null" : GroupStatusJson.of(hosts.own))
                + ",\"grid\":" + (hosts == null ? "null" : ReplicaGridJson.of(hosts))
                + ",\"placement\":" + GroupStatusJson.placement(hosts == null ? null : hosts.placement)
                + ",\"entriesPerSecond\":" + Arrays.toString(load.entries())
                + ",\"commitMicros\":" + Arrays.toString(load.commitMicros())
                + ",\"events\":" + array(history.events(), ClusterStatusJson::event) + "}";
    }

    private static String verdict(ClusterHealth.Verdict verdict) {
        return "{\"severity\":" + word(verdict.severity())
                + ",\"headline\":" + quoted(verdict.headline())
                + ",\"detail\":" + quoted(verdict.detail())
                + ",\"problems\":" + array(verdict.problems(), ClusterStatusJson::quoted) + "}";
    }

    private static String member(MemberReport report, ClusterHealth health) {
        ClusterHealth.Condition condition = health.condition(report);
        return "{\"id\":" + quoted(Long.toUnsignedString(report.member().id()))
                + ",\"address\":" + quoted(report.member().address())
                + ",\"role\":" + word(health.role(report))
                + ",\"severity\":" + word(condition.severity())
                + ",\"condition\":" + quoted(condition.text())
                + ",\"silence\":" + quoted(report.silence())
                + ",\"version\":" + quoted(report.version())
                + ",\"versionText\":" + quoted(report.versionText())
                + ",\"term\":" + quoted(Long.toUnsignedString(report.term()))
                + ",\"leaderForSeconds\":" + report.leaderFor().toSeconds()
                + ",\"commit\":" + report.commit()
                + ",\"applied\":" + report.applied()
                + ",\"last\":" + report.lastIndex()
                + ",\"snapshot\":" + report.snapshotIndex()
                + ",\"groups\":" + GroupStatusJson.counts(report.groups())
                + ",\"usableBytes\":" + report.usableBytes() + "}";
    }

    private static String transfer(SnapshotTransfer transfer) {
        return "{\"receiver\":" + quoted(Long.toUnsignedString(transfer.receiver()))
                + ",\"sentBytes\":" + transfer.sentBytes()
                + ",\"totalBytes\":" + transfer.totalBytes() + "}";
    }

    private static String event(LoadAndEventHistory.Event event) {
        return "{\"time\":" + quoted(event.time().toString())
                + ",\"severity\":" + word(event.severity())
                + ",\"text\":" + quoted(event.text()) + "}";
    }

    static <T> String array(List<T> items, Function<T, String> format) {
        return items.stream().map(format).collect(Collectors.joining(",", "[", "]"));
    }

    static String word(Enum<?> value) {
        return quoted(value.name().toLowerCase(Locale.ROOT));
    }

    /** Returns a string as a JSON string literal (RFC 8259 §7). */
    static String quoted(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                quoted.append('\\').append(c);
            } else if (c < ' ' || Character.isSurrogate(c)) {
                quoted.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }
}
