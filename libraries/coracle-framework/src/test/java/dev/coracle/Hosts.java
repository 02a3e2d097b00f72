package dev.coracle;

import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Runs real hosts on the loopback interface. Their election timeout is two seconds, so that a stall of the machine causes no
 * election. Each group's first leader campaigns when it starts.
 */
final class Hosts implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(30);
    static final GroupType<Long, Long, Sum> SUM = GroupType.of("sum", group -> new Sum(), Codec.int64(), Codec.int64());

    static class Sum implements QueryableStateMachine<Long, Long> {
        long total;

        @Override
        public Long apply(Long command) {
            return total += command;
        }

        @Override
        public Long query(Long question) {
            return total;
        }

        @Override
        public PinnedState snapshot() {
            long pinned = total;
            return out -> new DataOutputStream(out).writeLong(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            total = new DataInputStream(in).readLong();
        }
    }

    private final Path directory;
    private final Map<Integer, String> addresses = new TreeMap<>();
    private final Map<Integer, RaftHost> hosts = new TreeMap<>();
    private int electionTicks = 100;

    Hosts(Path directory) {
        this.directory = directory;
    }

    /** Sets an election timeout of ten ticks for hosts that start later, for tests that wait for timeouts. */
    Hosts withShortElectionTimeout() {
        electionTicks = 10;
        return this;
    }

    String address(int number) {
        return addresses.computeIfAbsent(number, absent -> Ports.address());
    }

    Path directory(int number) {
        return directory.resolve("host" + number);
    }

    /** A host that founds a cluster alone, unless the caller changes that. */
    RaftHostBuilder alone(int number) {
        return RaftHost.builder()
                .raftAddress(address(number))
                .dataDirectory(directory(number))
                .segmentBytes(1 << 20)
                .tickInterval(Duration.ofMillis(20))
                .electionTicks(electionTicks)
                .requestTimeout(PATIENCE);
    }

    /** One of the three first hosts. */
    RaftHostBuilder first(int number) {
        return alone(number)
                .members(IntStream.rangeClosed(1, 3)
                        .mapToObj(id -> Member.voter(id, address(id)))
                        .toList());
    }

    RaftHost start(int number, RaftHostBuilder builder) throws Exception {
        RaftHost host = builder.start();
        hosts.put(number, host);
        return host;
    }

    void startThree(UnaryOperator<RaftHostBuilder> groups) throws Exception {
        for (int number = 1; number <= 3; number++) {
            start(number, groups.apply(first(number)));
        }
        hosts.values().forEach(host -> host.awaitLeaders(PATIENCE).join());
    }

    /** Waits until a host's replica of a group has stopped, and returns the reason. */
    static String awaitStop(RaftHost host, String group) {
        Await.until(
                group + " stops",
                () -> host.status(group)
                        .filter(status -> status.state() == GroupStatus.State.STOPPED)
                        .isPresent());
        return host.status(group).orElseThrow().problem().orElseThrow();
    }

    /** Waits until all of a host's groups have these voters. */
    static void awaitVoters(RaftHost host, Long... voters) {
        Await.until(
                "the voters are " + List.of(voters),
                () -> host.status().groups().stream()
                        .allMatch(group -> group.voters().equals(List.of(voters))));
    }

    RaftHost get(int number) {
        return hosts.get(number);
    }

    @Override
    public void close() {
        hosts.values().forEach(RaftHost::close);
    }
}
