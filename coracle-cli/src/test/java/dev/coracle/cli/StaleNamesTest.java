package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterClient;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.examples.ChildJvmCommandBuilder;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A pod gets the IP address of another, whose name still leads there. This needs a JVM with a hosts file. */
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "listens on several loopback addresses")
class StaleNamesTest {
    private static final String NETWORK = "127.0.63.";

    @Test
    void callsReachTheRightMemberOnceItsNameIsRight(@TempDir Path folder) throws Exception {
        Path security = Files.writeString(
                folder.resolve("security"), "networkaddress.cache.ttl=0\nnetworkaddress.cache.negative.ttl=0\n");
        List<String> options = new ArrayList<>(ChildJvmCommandBuilder.SMALL);
        options.add("-Djdk.net.hosts.file=" + folder.resolve("hosts"));
        options.add("-Djava.security.properties=" + security);
        Path output = folder.resolve("output");
        Process process = new ProcessBuilder(ChildJvmCommandBuilder.command(options, StaleNamesTest.class.getName()))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean succeeded = process.waitFor(120, TimeUnit.SECONDS) && process.exitValue() == 0;
            assertThat(succeeded).as(Files.readString(output)).isTrue();
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(String[] arguments) throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getByName(NETWORK + 11))) {
            port = free.getLocalPort();
        }
        publish(11, 12, 13);
        Store first = start(1, 11, port);
        Store second = start(2, 12, port);
        Store third = start(3, 13, port);
        List.of(first, second, third).forEach(StaleNamesTest::awaitWrite);
        first.close();
        third.close();

        publish(11, 12, 11);
        third = start(3, 11, port);
        awaitWrite(third);
        try (ClusterClient operator =
                ClusterClient.builder().addresses("store-2:" + port).open()) {
            List<Supplier<CompletableFuture<List<MemberReport>>>> askers =
                    List.of(second.member().orElseThrow()::reports, operator::status);
            for (var asker : askers) {
                until(() -> asker.get()
                        .thenApply(reports -> reports.get(0).silence().contains("member 3 listens there")));
            }

            publish(14, 12, 11);
            first = start(1, 14, port);
            Raft<?, ?, ?> moved = first.member().orElseThrow();
            until(() -> moved.transferLeadership(1).thenApply(done -> moved.isLeader()));
            List.of(first, second, third).forEach(StaleNamesTest::awaitWrite);
            for (var asker : askers) {
                until(() -> asker.get()
                        .thenApply(reports -> reports.stream()
                                .allMatch(report -> report.silence().isEmpty())));
            }
        }
        List.of(first, second, third).forEach(Store::close);
    }

    /** Lets the names of the three pods lead to the IP addresses that end in these numbers. */
    private static void publish(int... ips) throws IOException {
        List<String> lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (int i = 0; i < ips.length; i++) {
            lines.add(NETWORK + ips[i] + " store-" + (i + 1));
        }
        Files.move(Files.write(Path.of("next"), lines), Path.of("hosts"), StandardCopyOption.ATOMIC_MOVE);
    }

    private static Store start(int id, int ip, int port) throws Exception {
        List<Member> members = IntStream.rangeClosed(1, 3)
                .mapToObj(each -> Member.voter(each, "store-" + each + ":" + port))
                .toList();
        return Store.builder()
                .requestTimeout(Duration.ofSeconds(2))
                .start(member -> member.members(members)
                        .raftAddress(NETWORK + ip + ":" + port)
                        .advertiseAddress("store-" + id + ":" + port)
                        .dataDirectory(Path.of("volume-" + id))
                        .segmentBytes(4 << 20));
    }

    private static void awaitWrite(Store store) {
        until(() -> store.keys().put(Op.put("key", "value")).thenApply(done -> true));
    }

    private static void until(Supplier<CompletableFuture<Boolean>> condition) {
        Await.until(() -> condition.get().exceptionally(failure -> false).join());
    }
}
