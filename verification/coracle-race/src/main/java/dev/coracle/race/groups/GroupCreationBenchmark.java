package dev.coracle.race.groups;

import static dev.coracle.race.BenchmarkReportPrinter.format;

import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import dev.coracle.race.AeronIdleStrategy;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.ClusterTimeoutSettings;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.store.ServiceUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Creates and deletes groups with three replicas, on three hosts in this process. */
final class GroupCreationBenchmark {
    private static final GroupType<byte[], Long, ScaleOutHostMain.Recent> TYPE = ScaleOutHostMain.TYPE;
    private static final int SINGLES = 101;
    private static final int AT_ONCE = 200;
    private static final int CYCLES = 5_000;

    /**
     * How long to wait before checking for leaked resources. By then, idle pool threads have exited and the timers of
     * the last requests have expired.
     */
    private static final Duration REST = Duration.ofSeconds(70);

    /**
     * Matches the files that belong to a host itself: its shared log, and the files of the internal group that manages
     * the cluster. They are not measured, because they keep growing on a new host even without a leak.
     */
    private static final Pattern HOSTS_OWN = Pattern.compile("/host-\\d/(log|groups/0+)/");

    private final BenchmarkProcessManager trials;
    private final BenchmarkClusterConfig site;
    private final List<RaftHost> hosts = new ArrayList<>();
    private int created;

    GroupCreationBenchmark(BenchmarkProcessManager trials) throws IOException, BenchmarkFailedException {
        this.trials = trials;
        site = trials.newSite(ClusterTimeoutSettings.USUAL, AeronIdleStrategy.YIELD);
    }

    MarkdownTable run() throws IOException, InterruptedException, BenchmarkFailedException {
        try {
            start();
            MarkdownTable table =
                    new MarkdownTable(List.of("groups with three replicas"), List.of("first", "then", "ratio"));
            for (int i = 0; i < 5; i++) {
                cycle(AT_ONCE);
            }
            double[] millis = DoubleStream.generate(() -> cycle(1))
                    .limit(SINGLES)
                    .sorted()
                    .toArray();
            table.add(
                    List.of("ms from create to the first command, the median"),
                    List.of(format("%.1f", millis[SINGLES / 2])));
            table.add(
                    List.of(format("the same for %d groups at once", AT_ONCE)),
                    List.of(format("%.0f", cycle(AT_ONCE))));
            Map<String, Long> before = needs();
            for (int i = 0; i < CYCLES / AT_ONCE; i++) {
                cycle(AT_ONCE);
            }
            needs().forEach((name, after) -> addRow(
                    table,
                    format("%s before and after %d groups", name, CYCLES),
                    Objects.requireNonNull(before.get(name)),
                    after));
            double[] micros = GroupMetadataBenchmark.compare();
            addRow(
                    table,
                    "µs for a creation and a deletion in 32 catalogues, with 20 and 2,048 groups",
                    micros[0],
                    micros[1]);
            return table;
        } finally {
            hosts.forEach(RaftHost::close);
            trials.discard(List.of(), site);
        }
    }

    private static void addRow(MarkdownTable table, String title, double first, double then) {
        table.add(List.of(title), List.of(format("%.0f", first), format("%.0f", then), format("%.2f", then / first)));
    }

    private void start() throws BenchmarkFailedException {
        List<Member> members = IntStream.range(0, BenchmarkNode.COUNT)
                .mapToObj(i -> Member.voter(i + 1, ScaleOutHostMain.address(site, i)))
                .toList();
        try {
            for (Member member : members) {
                hosts.add(RaftHost.builder()
                        .raftAddress(member.address())
                        .dataDirectory(site.folder().resolve("host-" + member.id()))
                        .members(members)
                        .requestTimeout(Duration.ofSeconds(30))
                        .type(TYPE)
                        .start());
            }
        } catch (StartException | StorageException e) {
            throw new BenchmarkFailedException("a host did not start: " + e.getMessage());
        }
    }

    /**
     * Creates {@code count} groups, proposes one command to each, and then deletes them. Returns the milliseconds from
     * the start until all commands were acknowledged.
     */
    private double cycle(int count) {
        RaftHost host = hosts.get(created % hosts.size());
        List<String> names =
                Stream.generate(() -> "tenant-" + created++).limit(count).toList();
        long beginNanos = System.nanoTime();
        names.stream()
                .map(name -> host.create(name, TYPE)
                        .thenCompose(done ->
                                host.client(name, TYPE).propose(new byte[BlockingCounterStateMachine.COMMAND_BYTES])))
                .toList()
                .forEach(CompletableFuture::join);
        double millis = (System.nanoTime() - beginNanos) / 1e6;
        names.stream().map(host::delete).toList().forEach(CompletableFuture::join);
        return millis;
    }

    private Map<String, Long> needs() throws IOException, InterruptedException {
        Thread.sleep(REST.toMillis());
        Map<String, Long> needs = new LinkedHashMap<>();
        needs.put("KiB of heap", ServiceUnderTest.usedHeapBytes() >> 10);
        needs.put("threads", (long) Thread.getAllStackTraces().size());
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"));
                Stream<Path> files = Files.walk(site.folder())) {
            needs.put("descriptors", descriptors.count());
            List<Path> all = files.toList();
            needs.put("files", (long) all.size());
            needs.put(
                    "files beside those of the log and the root group",
                    all.stream()
                            .filter(file -> !HOSTS_OWN.matcher(file.toString()).find())
                            .count());
        }
        return needs;
    }
}
