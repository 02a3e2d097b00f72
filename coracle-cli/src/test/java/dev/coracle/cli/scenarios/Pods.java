package dev.coracle.cli.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import dev.coracle.commands.ClusterCommand;
import dev.coracle.effects.Event;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine;

/** The pods of one shape, in this process, and an operator who has their probes and the command line. */
final class Pods implements AutoCloseable {

    private final Shape shape;
    private final Path directory;
    private final List<String> addresses;
    private final Pod[] running;
    private final int[] volumes;
    private final CompletableFuture<Boolean> endOfHang = new CompletableFuture<>();
    private final Set<Long> published = ConcurrentHashMap.newKeySet();
    private volatile CompletableFuture<Boolean> receiver = CompletableFuture.completedFuture(true);
    private List<String> skipped = List.of();
    private long written;
    private String output = "";

    Pods(Shape shape, Path directory) {
        this.shape = shape;
        this.directory = directory;
        addresses = Ports.addresses(shape.pods());
        running = new Pod[shape.pods()];
        volumes = new int[shape.pods()];
    }

    /** Founds the cluster, and gives it a state. */
    Pods found() throws Exception {
        List<Member> first = all().stream()
                .map(pod -> Member.voter(pod + 1, addresses.get(pod)))
                .toList();
        for (int pod : all()) {
            start(pod, first);
        }
        all().forEach(this::awaitReady);
        running[0].parts().forEach(part -> repeat(part::fill));
        write(0);
        awaitCopies();
        awaitStatus(0, "status");
        return this;
    }

    List<Integer> all() {
        return IntStream.range(0, running.length).boxed().toList();
    }

    private List<Integer> up() {
        return all().stream().filter(pod -> running[pod] != null).toList();
    }

    /** The running pods that have a copy of a state. */
    List<Integer> holders(int part) {
        return up().stream()
                .filter(pod -> running[pod].parts().get(part).hasCopy())
                .toList();
    }

    /** A pod without a copy of a state, or the first pod if all have one. */
    int farthestFrom(int part) {
        List<Integer> holders = holders(part);
        return up().stream().filter(pod -> !holders.contains(pod)).findFirst().orElse(0);
    }

    /** The other running pods that have a copy of one of this pod's states. */
    List<Integer> partners(int pod) {
        return parts().mapToObj(this::holders)
                .filter(holders -> holders.contains(pod))
                .flatMap(List::stream)
                .filter(other -> other != pod)
                .distinct()
                .toList();
    }

    private IntStream parts() {
        return IntStream.range(0, running[up().get(0)].parts().size());
    }

    Pod pod(int pod) {
        return running[pod];
    }

    String id(int pod) {
        return String.valueOf(running[pod].id());
    }

    Path volume(int pod) {
        return directory.resolve("pod" + pod + "-" + volumes[pod]);
    }

    void start(int pod) throws Exception {
        start(pod, List.of());
    }

    private void start(int pod, List<Member> first) throws Exception {
        running[pod] = shape.start(new Shape.Options(
                addresses.get(pod), volume(pod), addresses, first, skipped, endOfHang, this::publish));
    }

    void stop(int pod) {
        running[pod].stop().run();
        running[pod] = null;
    }

    void replaceVolume(int pod) {
        volumes[pod]++;
    }

    /** Sets the entries that later starts skip. */
    void skip(List<String> entries) {
        skipped = entries;
    }

    private CompletableFuture<?> publish(List<Event<Long>> events) {
        return receiver.thenRun(() -> events.forEach(event -> published.add(event.value())));
    }

    /** From now on events stay pending. */
    void blockPublishers() {
        receiver = new CompletableFuture<>();
    }

    /** Lets later batches pass. The blocked ones never end. */
    void unblockPublishers() {
        receiver = CompletableFuture.completedFuture(true);
    }

    void endHang() {
        endOfHang.complete(true);
    }

    void awaitReady(int pod) {
        repeat(() ->
                assertThat(running[pod].isReady()).as("pod %d is ready", pod).isTrue());
    }

    /** Waits until nothing moves, and three of the running pods hold each state. */
    void awaitCopies() {
        repeat(() -> {
            if (shape == Shape.FIVE_HOSTS) {
                assertThat(cluster("placement", "--json")).as(() -> output).isZero();
                assertThat(output).contains("\"settled\":true");
            }
            parts().forEach(part -> assertThat(holders(part)).as(() -> output).hasSize(Shape.COPIES));
        });
    }

    /** Waits until a pod that has joined has its share of the states. */
    void awaitShare(int pod) {
        repeat(() -> assertThat(running[pod].parts()).as("pod %d", pod).anyMatch(Pod.Part::hasCopy));
        awaitCopies();
    }

    /** Writes the next number to every state. */
    void write(int pod) {
        written++;
        running[pod].parts().forEach(part -> repeat(() -> part.write(written)));
    }

    void assertNothingLost(int pod) {
        for (Pod.Part part : running[pod].parts()) {
            long[] found = new long[1];
            repeat(() -> found[0] = part.read());
            assertThat(found[0]).isEqualTo(written);
        }
        parts().forEach(part -> repeat(() -> {
            List<Integer> holders = holders(part);
            running[holders.contains(pod) ? pod : holders.get(0)]
                    .parts()
                    .get(part)
                    .assertTimersAlone(written);
        }));
        assertThat(published).hasSize(shape == Shape.STORE ? 0 : (int) written);
    }

    /** Runs a command below {@code cluster} against the running cluster, and returns its exit status. */
    int cluster(String... arguments) {
        return offline(Stream.concat(Stream.of(arguments), Stream.of("--at=" + String.join(",", addresses)))
                .toArray(String[]::new));
    }

    int offline(String... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status =
                new CommandLine(new ClusterCommand()).setOut(out).setErr(out).execute(arguments);
        output = text.toString();
        return status;
    }

    String output() {
        return output;
    }

    void awaitStatus(int expected, String... arguments) {
        repeat(() -> assertThat(cluster(arguments)).as(() -> output).isEqualTo(expected));
    }

    /** Waits until {@code cluster status} fails with a text. */
    void awaitProblem(String text) {
        repeat(() -> {
            assertThat(cluster("status")).isEqualTo(1);
            assertThat(output).contains(text);
        });
    }

    /** Repeats a step until it succeeds. An election may fail any request. */
    static void repeat(Runnable step) {
        Await.untilAsserted(() -> {
            try {
                step.run();
            } catch (RuntimeException e) {
                throw new AssertionError(e);
            }
        });
    }

    @Override
    public void close() {
        endHang();
        up().forEach(this::stop);
    }
}
