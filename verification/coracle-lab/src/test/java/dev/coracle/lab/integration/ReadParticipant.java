package dev.coracle.lab.integration;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.ValueStateMachine;
import dev.coracle.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.LongStream;

/** The members or hosts of one version, which read and query a sum. It runs on a release's jars and on this build's. */
public final class ReadParticipant implements Side, AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    static final GroupType<Long, Long, Total> TYPE =
            GroupType.of("total", group -> new Total(), Codec.int64(), Codec.int64());

    /** A query returns the sum plus its argument, which shows that the argument has arrived intact. */
    static final class Total extends ValueStateMachine<Long, Long, Long> implements QueryableStateMachine<Long, Long> {
        Total() {
            super(0L, Codec.int64(), (sum, number) -> new Next<>(sum + number, sum + number));
        }

        @Override
        public Long query(Long offset) {
            return value() + offset;
        }
    }

    private record Running(
            Raft<Long, Long, Total> raft, Function<Long, CompletableFuture<Long>> query, Runnable stop) {}

    private final List<Running> members = new ArrayList<>();

    private final Map<String, String> attributes;

    ReadParticipant() {
        this(Map.of());
    }

    /** Release 10 cannot publish attributes. */
    ReadParticipant(Map<String, String> attributes) {
        this.attributes = attributes;
    }

    Raft<Long, Long, Total> newest() {
        return members.get(members.size() - 1).raft();
    }

    public static void main(String[] arguments) {
        new ReadParticipant().serve();
    }

    /** An order is a verb and its arguments. It goes to the member that was started last. */
    @Override
    public String perform(String... order) throws Exception {
        if (order[0].equals("start")) {
            members.add(start(Boolean.parseBoolean(order[1]), order[2], Path.of(order[3]), order[4]));
            return "";
        }
        if (order[0].equals("stop")) {
            members.remove(members.size() - 1).stop().run();
            return "";
        }
        Running member = members.get(members.size() - 1);
        Raft<Long, Long, Total> raft = member.raft();
        return String.valueOf(
                switch (order[0]) {
                    case "lead" ->
                        raft.transferLeadership(raft.id())
                                .handle((done, failure) -> failure == null)
                                .join();
                    case "term" -> raft.term();
                    case "add" -> raft.propose(1L).join();
                    case "add as client" -> addAsClient(Boolean.parseBoolean(order[1]), order[2]);
                    case "read" -> raft.read(Total::value).join();
                    case "query concurrently" ->
                        LongStream.range(0, 20)
                                .mapToObj(offset -> member.query().apply(offset).thenApply(sum -> sum - offset))
                                .toList()
                                .stream()
                                .map(CompletableFuture::join)
                                .distinct()
                                .toList();
                    default -> throw new IllegalArgumentException(order[0]);
                });
    }

    private static long addAsClient(boolean hosted, String address) {
        try (HostClient hosts = HostClient.builder()
                        .addresses(address)
                        .requestTimeout(PATIENCE)
                        .open();
                RaftClient<Long, Long> client = hosted
                        ? hosts.client("total", TYPE)
                        : RaftClient.builder(Codec.int64(), Codec.int64())
                                .addresses(address)
                                .requestTimeout(PATIENCE)
                                .open()) {
            return client.openSession().join().propose(1L).join();
        }
    }

    private Running start(boolean hosted, String address, Path directory, String join) throws Exception {
        if (hosted) {
            var builder = RaftHost.builder()
                    .raftAddress(address)
                    .dataDirectory(directory)
                    .requestTimeout(PATIENCE)
                    .group("total", TYPE);
            for (var attribute : attributes.entrySet()) {
                builder.attribute(attribute.getKey(), attribute.getValue());
            }
            RaftHost host = (join.isEmpty() ? builder : builder.join(join)).start();
            Await.until("the replica runs", () -> host.replica("total", TYPE).isPresent());
            return new Running(
                    host.replica("total", TYPE).orElseThrow(), host.client("total", TYPE)::query, host::close);
        }
        var builder = Raft.builder(new Total(), Codec.int64(), Codec.int64())
                .raftAddress(address)
                .dataDirectory(directory)
                .requestTimeout(PATIENCE);
        for (var attribute : attributes.entrySet()) {
            builder.attribute(attribute.getKey(), attribute.getValue());
        }
        Raft<Long, Long, Total> raft = (join.isEmpty() ? builder : builder.join(join)).start();
        return new Running(raft, offset -> raft.query(offset, PATIENCE), raft::close);
    }

    @Override
    public void close() {
        members.forEach(member -> member.stop().run());
    }
}
