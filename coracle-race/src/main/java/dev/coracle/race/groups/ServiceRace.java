package dev.coracle.race.groups;

import static dev.coracle.race.Report.format;
import static dev.coracle.race.Report.text;

import dev.coracle.race.MarkdownTable;
import dev.coracle.race.Sample;
import dev.coracle.race.Spread;
import dev.coracle.race.TrialException;
import dev.coracle.race.Trials;
import dev.coracle.race.groups.HostProcess.Verb;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * A benchmark that imitates the traffic of a web service. Few requests are in flight, they are spread over the shards,
 * and any host may send them. The traffic begins soon after the hosts have started, as after a deployment.
 */
record ServiceRace(Trials trials, Duration warmUp, Duration turn, int turns) {
    private static final int SHARDS = 64;
    private static final Duration COLD_TIME = Duration.ofSeconds(30);
    private static final Calls USUAL = new Calls(Verb.PROPOSE_ANYWHERE, SHARDS, 64);
    private static final List<Calls> ALL = List.of(
            new Calls(Verb.PROPOSE_ANYWHERE, 1, 1),
            new Calls(Verb.PROPOSE_ANYWHERE, 1, 64),
            new Calls(Verb.PROPOSE_ANYWHERE, 16, 64),
            USUAL,
            new Calls(Verb.PROPOSE_ANYWHERE, SHARDS, 1_024),
            new Calls(Verb.QUERY_ANYWHERE, SHARDS, 64));

    private record Calls(Verb verb, int shards, int inFlight) {
        String title() {
            return format(
                    "%s to %d of the shards, %,d in flight",
                    verb == Verb.QUERY_ANYWHERE ? "queries" : "commands", shards, inFlight);
        }
    }

    MarkdownTable run() throws IOException, InterruptedException, TrialException {
        MarkdownTable table = new MarkdownTable(
                List.of(SHARDS + " shards, through any host, in one process"),
                List.of("a second", "p99 in ms", "processor time of each in us"));
        try (Hosts hosts = Hosts.together(trials, SHARDS)) {
            hosts.awaitLeaders();
            addRow(
                    table,
                    USUAL.title() + ", the first " + COLD_TIME.toSeconds() + " s",
                    List.of(measure(hosts, USUAL, COLD_TIME)));
            for (Calls calls : ALL) {
                hosts.callAnywhere(calls.verb, calls.inFlight, calls.shards, warmUp.dividedBy(ALL.size()));
            }
            Map<Calls, List<Sample>> warm = new LinkedHashMap<>();
            for (int i = 0; i < turns; i++) {
                for (Calls calls : ALL) {
                    warm.computeIfAbsent(calls, absent -> new ArrayList<>()).add(measure(hosts, calls, turn));
                }
            }
            warm.forEach((calls, figures) -> addRow(table, calls.title(), figures));
        }
        return table;
    }

    private static Sample measure(Hosts hosts, Calls calls, Duration time) throws InterruptedException, TrialException {
        return GroupsRace.requireNoFailure(hosts.callAnywhere(calls.verb, calls.inFlight, calls.shards, time));
    }

    private static void addRow(MarkdownTable table, String title, List<Sample> figures) {
        table.add(
                List.of(title),
                Stream.<ToDoubleFunction<Sample>>of(Sample::perSecond, Sample::p99Millis, Sample::processorMicros)
                        .map(column -> text(
                                "%,.0f",
                                Spread.of(figures.stream().mapToDouble(column).toArray())))
                        .toList());
    }
}
