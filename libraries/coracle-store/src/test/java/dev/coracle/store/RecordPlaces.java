package dev.coracle.store;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.StateMachine;
import dev.coracle.StoppedMember;
import dev.coracle.ValueStateMachine.Next;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Every place where the bytes of {@code Codec.records} outlive a process or reach another one. In each, the first
 * release writes a value, the second one runs without touching it, and the third one reads it.
 */
public final class RecordPlaces {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Holds one value. Any command stores {@link #given}. */
    public abstract static class Holder implements StateMachine<Long, Long> {
        Codec<Object> codec;
        Object given;

        abstract Object value();
    }

    /** Uses its codec only in snapshots. */
    public static class Decoded extends Holder {
        private List<Object> values = List.of();

        @Override
        public Long apply(Long command) {
            values = given == null ? values : List.of(given);
            return command;
        }

        @Override
        public PinnedState snapshot() {
            List<Object> pinned = values;
            return out -> out.write(Codec.list(codec).encode(pinned));
        }

        @Override
        public void restore(InputStream in) throws IOException {
            values = Codec.list(codec).decode(in.readAllBytes());
        }

        @Override
        Object value() {
            return values.get(0);
        }
    }

    /** Uses its codec only in commands and reads. */
    public static class Encoded extends Holder {
        byte[] row = {};

        @Override
        public Long apply(Long command) {
            row = given == null ? row : codec.encode(given);
            return command;
        }

        @Override
        public PinnedState snapshot() {
            byte[] pinned = row;
            return out -> out.write(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            row = in.readAllBytes();
        }

        @Override
        Object value() {
            return codec.decode(row);
        }
    }

    /** Keeps its row in a file. */
    public static class OnDisk extends Encoded implements DiskStateMachine<Long, Long> {
        @Override
        public void open(Path directory) throws IOException {
            Path file = directory.resolve("row");
            row = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
        }

        @Override
        public void checkpoint(Path directory) throws IOException {
            Files.write(Files.createDirectories(directory).resolve("row"), row);
        }

        @Override
        public void close() {}
    }

    private interface Step {
        void run() throws Exception;
    }

    private final OneMember store;
    private final Path root;
    private final List<Class<?>> releases;
    private final Object value;
    private final boolean compatible;

    RecordPlaces(OneMember store, Path root, List<Class<?>> releases, Object value, boolean compatible) {
        this.store = store;
        this.root = root;
        this.releases = releases;
        this.value = value;
        this.compatible = compatible;
    }

    /** Returns, for each place, the code that returns what the third release reads there. */
    Map<String, Callable<Object>> all() {
        Map<String, Callable<Object>> places = new LinkedHashMap<>();
        places.put("a map", this::map);
        places.put("a client's command", this::client);
        places.put("the member's own log", () -> log(false));
        places.put("the log of a backup", () -> log(true));
        places.put("a new member's first data", () -> leadersLog(false));
        places.put("the log of an existing member's leader", () -> leadersLog(true));
        places.put("a snapshot", () -> state("Decoded", false));
        places.put("a row on the heap", () -> state("Encoded", false));
        places.put("a row on disk", () -> state("OnDisk", false));
        places.put("a row in a backup", () -> state("OnDisk", true));
        places.put("a row of a host's replica", this::replica);
        places.put("a new member's snapshot", () -> received("Decoded", false));
        places.put("a row in a new member's snapshot", () -> received("OnDisk", false));
        places.put("an existing member's snapshot", () -> received("Decoded", true));
        places.put("a row in an existing member's snapshot", () -> received("Encoded", true));
        places.put("a timer", () -> pending(true));
        places.put("an unpublished event", () -> pending(false));
        places.put("the result of an idempotency key", this::keptResult);
        return places;
    }

    @SuppressWarnings("unchecked")
    private Codec<Object> codec(int release) {
        return (Codec<Object>) Codec.records(releases.get(release));
    }

    private Holder holder(String kind, int release) throws ReflectiveOperationException {
        Holder holder = (Holder) releases.get(release)
                .getClassLoader()
                .loadClass("Drawn$" + kind)
                .getConstructor()
                .newInstance();
        holder.codec = codec(release);
        holder.given = release == 0 ? value : null;
        return holder;
    }

    private static <C, R, S extends StateMachine<C, R>> RaftBuilder<C, R, S> in(
            Path data, RaftBuilder<C, R, S> builder) {
        return builder.dataDirectory(data)
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .catchUpEntries(1)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(TIMEOUT);
    }

    private RaftBuilder<Long, Long, Holder> holding(String kind, int release, Path data) throws Exception {
        return in(data, Raft.builder(holder(kind, release), Codec.int64(), Codec.int64()));
    }

    /** Returns a member whose state is its last command. */
    private RaftBuilder<Object, Long, Last> applying(int release, Path data) {
        return in(data, Raft.builder(new Last(codec(release)), codec(release), Codec.int64()));
    }

    private static final class Last implements StateMachine<Object, Long> {
        private final Codec<Object> codec;
        private Object command;

        Last(Codec<Object> commands) {
            codec = Codec.nullable(commands);
        }

        @Override
        public Long apply(Object next) {
            command = next;
            return 0L;
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = codec.encode(command);
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            command = codec.decode(in.readAllBytes());
        }
    }

    private Path newDirectory() throws IOException {
        return Files.createTempDirectory(Files.createDirectories(root), "data");
    }

    /** Runs the second release. If it is refused, the third one follows the first. */
    private void second(Step step) throws Exception {
        try {
            step.run();
        } catch (Exception refusal) {
            if (compatible) {
                throw refusal;
            }
        }
    }

    private static void run(RaftBuilder<?, ?, ?> builder) throws Exception {
        try (var member = builder.start()) {
            member.read(machine -> true).join();
        }
    }

    /** Reads a member's state, or throws the reason for which the member declines its leader's data. */
    private static <C, R, S extends StateMachine<C, R>> Object read(
            RaftBuilder<C, R, S> builder, Function<S, Object> query) throws Exception {
        try (var member = builder.start()) {
            CompletableFuture<Object> result = member.read(query);
            Await.until(() -> result.isDone() || warnings(member).contains("declines"));
            if (!result.isDone()) {
                throw new IllegalStateException(warnings(member));
            }
            return result.join();
        }
    }

    private static String warnings(Raft<?, ?, ?> member) {
        return member.stopped().isDone() ? "" : member.status().warnings().toString();
    }

    private Path restored(Path original) throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (StoppedMember stopped = StoppedMember.open(original)) {
            stopped.backup(backup);
        }
        Path copy = newDirectory();
        StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), copy);
        return copy;
    }

    private Object map() throws Exception {
        String name = root.getFileName().toString();
        store.member().map(name, codec(0)).put("key", value);
        second(() -> store.client().map(name, codec(1)).get("other"));
        return store.client().map(name, codec(2)).get("key").orElseThrow();
    }

    private Object client() throws Exception {
        try (var member = applying(2, newDirectory()).start();
                var client = RaftClient.builder(codec(0), Codec.int64())
                        .addresses(member.raftAddress())
                        .requestTimeout(TIMEOUT)
                        .open()) {
            client.propose(value).join();
            return member.read(last -> last.command).join();
        }
    }

    private Object log(boolean throughBackup) throws Exception {
        Path data = newDirectory();
        try (var member = applying(0, data).start()) {
            member.propose(value).join();
        }
        second(() -> run(applying(1, data)));
        return read(applying(2, throughBackup ? restored(data) : data), last -> last.command);
    }

    private Object leadersLog(boolean existing) throws Exception {
        Path leaders = newDirectory();
        Path data = newDirectory();
        String address = Ports.addresses(1).get(0);
        if (existing) {
            try (var leader = applying(0, leaders).raftAddress(address).start()) {
                run(applying(0, data).join(leader.raftAddress()).learner(true));
            }
            // Without its schema file, the member can start with any release.
            Files.delete(data.resolve("shape"));
        }
        try (var leader =
                applying(0, leaders).raftAddress(address).catchUpEntries(100).start()) {
            leader.propose(value).join();
            return read(applying(2, data).join(address).learner(true), last -> last.command);
        }
    }

    private Object state(String kind, boolean throughBackup) throws Exception {
        Path data = newDirectory();
        try (var member = holding(kind, 0, data).start()) {
            member.propose(1L).join();
            member.snapshot().join();
        }
        second(() -> run(holding(kind, 1, data)));
        return read(holding(kind, 2, throughBackup ? restored(data) : data), Holder::value);
    }

    private Object received(String kind, boolean existing) throws Exception {
        Path leaders = newDirectory();
        Path data = newDirectory();
        String address = Ports.addresses(1).get(0);
        try (var leader = holding(kind, 0, leaders).raftAddress(address).start()) {
            if (existing) {
                run(holding(kind, 2, data).join(address).learner(true));
            }
            for (long i = 0; i < 4; i++) {
                leader.propose(i).join();
            }
            leader.snapshot().join();
        }
        int[] leading = {0};
        second(() -> {
            run(holding(kind, 1, leaders).raftAddress(address));
            leading[0] = 1;
        });
        try (var leader =
                holding(kind, leading[0], leaders).raftAddress(address).start()) {
            return read(holding(kind, 2, data).join(leader.raftAddress()).learner(true), Holder::value);
        }
    }

    private Object replica() throws Exception {
        Path data = newDirectory();
        var unused = onHost(0, data);
        second(() -> onHost(1, data));
        return onHost(2, data).value();
    }

    private Holder onHost(int release, Path data) throws Exception {
        Holder[] replica = {null};
        var type = GroupType.of("rows", group -> replica[0] = newHolder(release), Codec.int64(), Codec.int64());
        try (RaftHost host = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(data)
                .segmentBytes(1 << 20)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(TIMEOUT)
                .group("rows", type)
                .start()) {
            Await.until(() -> host.status().stopped() > 0 || host.status().leading() > 0);
            if (host.status().stopped() > 0) {
                throw new IllegalStateException(
                        host.status().groups().get(0).problem().orElse(""));
            }
            host.client("rows", type).propose(1L).join();
            host.backup(OutputStream.nullOutputStream());
            return replica[0];
        }
    }

    private Holder newHolder(int release) {
        try {
            return holder("OnDisk", release);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    /** A timer's command or an event waits in a snapshot. A release that has started would decode it when it is due. */
    private Object pending(boolean asTimer) throws Exception {
        Path data = newDirectory();
        try (var member = scheduling(0, asTimer, data).start()) {
            member.propose(asTimer ? value : 1L).join();
            member.snapshot().join();
        }
        second(() -> run(scheduling(1, asTimer, data)));
        run(scheduling(2, asTimer, data));
        return codec(2).decode(codec(0).encode(value));
    }

    private RaftBuilder<Object, Long, ?> scheduling(int release, boolean asTimer, Path data) {
        Topic<Object> topic = Topic.of("values", codec(release));
        var machine = new ActiveValueStateMachine<Object, Long, Long>(0L, Codec.int64(), (same, command, effects) -> {
            if (asTimer) {
                effects.schedule("later", effects.now().plus(Duration.ofDays(1)), command);
            } else {
                effects.emit(topic, value);
            }
            return new Next<>(same, 0L);
        });
        Codec<Object> commands = asTimer ? codec(release) : Codec.of(command -> new byte[0], bytes -> 1L);
        var builder = in(data, Raft.builder(machine, commands, Codec.int64()));
        return asTimer
                ? builder
                : builder.publisher(topic, Publisher.blocking(events -> {
                    throw new IllegalStateException("the broker is down");
                }));
    }

    private Object keptResult() throws Exception {
        Path data = newDirectory();
        try (var member = returning(0, data).start()) {
            member.propose(1L, Once.key("key")).join();
            member.snapshot().join();
        }
        second(() -> run(returning(1, data)));
        try (var member = returning(2, data).start()) {
            return member.propose(1L, Once.key("key")).join();
        }
    }

    private RaftBuilder<Long, Object, ?> returning(int release, Path data) throws Exception {
        Returning machine = (Returning) releases.get(release)
                .getClassLoader()
                .loadClass("Drawn$Returning")
                .getConstructor()
                .newInstance();
        machine.result = value;
        return in(data, Raft.builder(machine, Codec.int64(), codec(release)));
    }

    /** Returns the same result for each command. */
    public static class Returning implements StateMachine<Long, Object> {
        Object result;

        @Override
        public Object apply(Long command) {
            return result;
        }

        @Override
        public PinnedState snapshot() {
            return out -> out.write(0);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
