package dev.coracle.rocksdb.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.Member;
import dev.coracle.RaftClient;
import dev.coracle.StoppedMember;
import dev.coracle.effects.Once;
import dev.coracle.rocksdb.metadata.Namespace.Command;
import dev.coracle.rocksdb.metadata.Namespace.Create;
import dev.coracle.rocksdb.metadata.Namespace.Inode;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.RocksDB;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** Moves a service with a million entries to Coracle. Each of its processes has a heap of 256 MiB. */
@Tag("long")
@Timeout(900)
class MetadataServiceTest {
    private static final int DIRECTORIES = 1_000;
    private static final int FILES = 1_000;

    private final List<String> addresses = Ports.addresses(5);
    private final Map<String, Process> processes = new HashMap<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private final AtomicInteger rounds = new AtomicInteger();

    // The expected state.
    private final List<Long> changes = new ArrayList<>();
    private long entries;
    private long checksum;

    @TempDir
    private Path root;

    @AfterEach
    void printOutput() throws Exception {
        killAll();
        System.out.println(Files.readString(root.resolve("output")));
    }

    private void killAll() throws InterruptedException {
        for (Process process : processes.values()) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void staysExactThroughKillsAJoinAndARestore() throws Exception {
        writeOldDatabase(root.resolve("old"));
        Path imported = root.resolve("import.backup");
        assertThat(run("import", root.resolve("old").toString(), imported.toString())
                        .waitFor())
                .isZero();
        restore(imported, 0);
        start(1, addresses.get(0));
        start(2, addresses.get(0));

        Path backup = root.resolve("later.backup");
        try (var client = connect(addresses.subList(0, 3));
                var cluster = ClusterClient.open(addresses.subList(0, 3))) {
            assertExact(client, cluster, 3);

            AtomicBoolean writes = new AtomicBoolean(true);
            var writer = CompletableFuture.runAsync(
                    () -> {
                        while (writes.get()) {
                            writeRound(client);
                        }
                    },
                    task -> new Thread(task).start());
            try {
                for (int kill = 0; kill < 2; kill++) {
                    awaitRounds(writer);
                    int leader = addresses.indexOf(
                            retry(() -> client.leaderAttributes().join().get("raft")));
                    processes.get(addresses.get(leader)).destroyForcibly().waitFor();
                    awaitRounds(writer);
                    start(leader);
                }
                start(3, String.join(",", addresses.subList(0, 3)));
                awaitRounds(writer);
            } finally {
                writes.set(false);
            }
            writer.join();
            assertExact(client, cluster, 4);

            purge(client, 7);
            client.propose(new Namespace.Trim(Long.MAX_VALUE), Once.key("trim")).join();
            changes.clear();
            writeRound(client);
            retry(() -> {
                cluster.backup(backup);
                return true;
            });
        }
        killAll();

        restore(backup, 4);
        try (var client = connect(addresses.subList(4, 5));
                var cluster = ClusterClient.open(addresses.subList(4, 5))) {
            writeRound(client);
            assertExact(client, cluster, 1);
        }
    }

    private void writeOldDatabase(Path directory) throws Exception {
        try (RocksDB db = RocksDB.open(directory.toString());
                var inodes = db.createColumnFamily(new ColumnFamilyDescriptor(Namespace.INODES.getBytes(UTF_8)));
                WriteOptions options = new WriteOptions()) {
            for (long parent = 1; parent <= DIRECTORIES; parent++) {
                try (WriteBatch batch = new WriteBatch()) {
                    long size = 0;
                    for (int file = 0; file < FILES; file++) {
                        Inode node = new Inode(DIRECTORIES + parent * FILES + file, false, parent + file, 0);
                        batch.put(inodes, Namespace.key(parent, "f" + file), Namespace.INODE.encode(node));
                        expect(1, "f" + file, node.size());
                        size += node.size();
                    }
                    batch.put(
                            inodes,
                            Namespace.key(0, "d" + parent),
                            Namespace.INODE.encode(new Inode(parent, true, size, 0)));
                    expect(1, "d" + parent, 0);
                    db.write(options, batch);
                }
            }
        }
    }

    private void expect(int added, String name, long size) {
        entries += added;
        checksum += added * Namespace.checksum(name, size);
    }

    /** Runs commands that depend on each other, so that one that is lost or repeated fails the round or the audit. */
    private void writeRound(RaftClient<Command, Long> client) {
        String name = "new" + rounds.get();
        String old = "d" + (1 + rounds.get() % 5) + "/" + name;
        changes.add(propose(client, new Create(name, true, 0, 100)));
        changes.add(propose(client, new Create(name + "/small", false, 60, 0)));
        changes.add(propose(client, new Create(old, false, 170, 0)));
        // The refusal comes after the file has been unlinked.
        assertThatThrownBy(() -> propose(client, new Namespace.Rename(old, name + "/large")))
                .hasRootCauseInstanceOf(CommandRefusedException.class);
        changes.add(propose(client, new Namespace.Rename(name + "/small", old + "-moved")));
        changes.add(propose(client, new Namespace.Delete(old)));
        expect(1, name, 0);
        expect(1, name + "-moved", 60);
        rounds.incrementAndGet();
    }

    private static long propose(RaftClient<Command, Long> client, Command command) {
        return client.propose(command, Once.key(command.toString())).join();
    }

    private void awaitRounds(CompletableFuture<?> writer) {
        int goal = rounds.get() + 10;
        Await.until(() -> rounds.get() >= goal || writer.isDone());
    }

    private void purge(RaftClient<Command, Long> client, int directory) {
        Await.until(() -> {
            String response = call(client.leaderAttributes().join(), "/purge?d" + directory);
            return response.matches("\\d+") || response.contains("not found");
        });
        for (int file = 0; file < FILES; file++) {
            expect(-1, "f" + file, directory + file);
        }
        expect(-1, "d" + directory, 0);
    }

    private void assertExact(RaftClient<Command, Long> client, ClusterClient cluster, int voters) {
        List<Member> members = retry(() -> {
            List<Member> all = cluster.members().join();
            boolean isComplete =
                    all.size() == voters && all.stream().noneMatch(member -> member.role() == Member.Role.LEARNER);
            return isComplete ? all : null;
        });
        for (Member member : members) {
            assertThat(read(client, member, "/audit"))
                    .isEqualTo(List.of(entries, checksum, 0).toString());
            assertThat(read(client, member, "/changes")).isEqualTo(changes.toString());
        }
    }

    private String read(RaftClient<Command, Long> client, Member member, String path) {
        return retry(() -> {
            String response = call(client.attributes(member).join(), path);
            return response.startsWith("[") ? response : null;
        });
    }

    private String call(Map<String, String> attributes, String path) throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(attributes.get("api") + path)).build();
        return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    /** Repeats a call until it neither fails nor returns null. */
    private static <T> T retry(Callable<T> call) {
        AtomicReference<T> result = new AtomicReference<>();
        Await.until(() -> {
            try {
                result.set(call.call());
            } catch (IOException | CompletionException e) {
                // A process may still be starting.
            }
            return result.get() != null;
        });
        return result.get();
    }

    private static RaftClient<Command, Long> connect(List<String> members) {
        return RaftClient.builder(Namespace.COMMANDS, Codec.int64())
                .addresses(members.toArray(String[]::new))
                .requestTimeout(Await.TIMEOUT)
                .open();
    }

    private void restore(Path backup, int member) throws Exception {
        try (InputStream in = Files.newInputStream(backup)) {
            StoppedMember.restore(in, root.resolve("member" + member));
        }
        start(member);
    }

    private void start(int member, String... join) throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of(root.resolve("member" + member).toString(), addresses.get(member)));
        arguments.addAll(List.of(join));
        processes.put(addresses.get(member), run(arguments.toArray(String[]::new)));
    }

    private Process run(String... arguments) throws IOException {
        // A killed process leaves its copy of RocksDB's library behind.
        Jvm jvm = Jvm.small("-Dcoracle.log=INFO", "-Djava.io.tmpdir=" + root, "--enable-native-access=ALL-UNNAMED");
        return new ProcessBuilder(jvm.command(MetadataServer.class, arguments))
                .redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(root.resolve("output").toFile()))
                .start();
    }
}
