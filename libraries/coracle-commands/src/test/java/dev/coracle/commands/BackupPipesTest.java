package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.StateMachine;
import dev.coracle.testsupport.Jvm;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Backups and restores through the standard streams and named pipes. */
@Timeout(120)
@Tag("slow")
class BackupPipesTest {
    private static final GroupType<Long, Long, Sum> SUM =
            GroupType.of("sum", name -> new Sum(), Codec.int64(), Codec.int64());

    @TempDir
    private Path root;

    private String errors = "";

    /** Its snapshot is larger than a pipe's buffer. */
    private static final class Sum implements StateMachine<Long, Long> {
        private long sum;

        @Override
        public Long apply(Long number) {
            sum += number;
            return sum;
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = ByteBuffer.allocate(100_000).putLong(sum).array();
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = ByteBuffer.wrap(in.readAllBytes()).getLong();
        }
    }

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ClusterCommand()).execute(arguments));
    }

    private int run(byte[] input, OutputStream output, String... arguments) {
        InputStream in = System.in;
        PrintStream out = System.out;
        StringWriter text = new StringWriter();
        System.setIn(new ByteArrayInputStream(input));
        System.setOut(new PrintStream(output));
        try {
            return new CommandLine(new ClusterCommand())
                    .setErr(new PrintWriter(text, true))
                    .execute(arguments);
        } finally {
            System.setIn(in);
            System.setOut(out);
            errors = text.toString();
        }
    }

    private byte[] succeed(byte[] input, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        assertThat(run(input, out, arguments)).as(errors).isZero();
        return out.toByteArray();
    }

    private byte[] backup(String origin) {
        byte[] backup = succeed(new byte[0], "backup", "-", origin);
        assertThat(errors).contains("standard output: " + backup.length + " bytes");
        return backup;
    }

    private void assertCutsAreRefused(byte[] backup, String... arguments) {
        for (int length : new int[] {0, 5, 20, backup.length / 3, backup.length - 1}) {
            assertThat(run(Arrays.copyOf(backup, length), OutputStream.nullOutputStream(), arguments))
                    .isOne();
            assertThat(errors).contains("standard input: nothing was restored", "after " + length + " bytes");
        }
    }

    private Raft<Long, Long, Sum> member(String name) throws Exception {
        return Raft.builder(new Sum(), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve(name))
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30))
                .start();
    }

    private RaftHost host(String name) throws Exception {
        return RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve(name))
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30))
                .shards("sums", SUM, 2)
                .start();
    }

    @Test
    void aMemberIsRestoredOnlyFromAWholeStream() throws Exception {
        byte[] backup;
        try (var old = member("old")) {
            old.propose(40L).join();
            backup = backup("--at=" + old.raftAddress());
        }
        assertCutsAreRefused(backup, "restore", "-", "--data-dir=" + root + "/new");
        assertThat(root.resolve("new")).doesNotExist();

        Path own = Files.createFile(Files.createDirectory(root.resolve("new")).resolve("notes"));
        assertCutsAreRefused(backup, "restore", "-", "--data-dir=" + root + "/new");
        assertThat(own).exists();

        succeed(backup, "restore", "-", "--data-dir=" + root + "/new");
        try (var restored = member("new")) {
            assertThat(restored.propose(2L).join()).isEqualTo(42);
        }
    }

    @Test
    void groupsAreRestoredOnlyFromAWholeStream() throws Exception {
        try (RaftHost old = host("old")) {
            String at = "--at=" + old.raftAddress();
            RaftClient<Long, Long> first = old.client("sums/0", SUM);
            first.propose(40L).join();
            byte[] backup = backup(at);
            first.propose(60L).join();

            assertCutsAreRefused(backup, "restore-groups", "-", at, "--replace", "--group=sums/0");
            assertThat(first.propose(0L).join()).isEqualTo(100);

            OutputStream closed = OutputStream.nullOutputStream();
            closed.close();
            assertThat(run(new byte[0], closed, "backup", "-", at)).isOne();
            assertThat(errors).contains("the reader has exited").doesNotContain("--without");

            // Damage in a later group does not matter.
            backup[backup.length - 100] ^= 1;
            succeed(backup, "restore-groups", "-", at, "--replace", "--group=sums/0");
        }
        byte[] stopped = backup("--from=" + root + "/old");
        Path empty = Files.createDirectory(root.resolve("new"));
        assertCutsAreRefused(stopped, "restore", "-", "--data-dir=" + empty);
        assertThat(run(new byte[100], OutputStream.nullOutputStream(), "restore", "-", "--data-dir=" + empty))
                .isOne();
        assertThat(errors).contains("compressed or encrypted");
        assertThat(empty).isEmptyDirectory();

        succeed(stopped, "restore", "-", "--data-dir=" + empty);
        try (RaftHost restored = host("new")) {
            assertThat(restored.client("sums/0", SUM).propose(2L).join()).isEqualTo(42);
        }
    }

    @Test
    void aBackupFailsIfItsReaderHasEnded() throws Exception {
        member("old").close();
        OutputStream closed = OutputStream.nullOutputStream();
        closed.close();

        assertThat(run(new byte[0], closed, "backup", "-", "--from=" + root + "/old"))
                .isOne();
        assertThat(errors).contains("did not receive a complete backup");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aNamedPipeConnectsABackupToARestore() throws Exception {
        String pipe = root + "/pipe";
        assertThat(new ProcessBuilder("mkfifo", pipe).start().waitFor()).isZero();
        try (var old = member("old")) {
            old.propose(40L).join();
            FutureTask<Integer> backup = new FutureTask<>(
                    () -> new CommandLine(new ClusterCommand()).execute("backup", pipe, "--at=" + old.raftAddress()));
            new Thread(backup).start();
            succeed(new byte[0], "restore", pipe, "--data-dir=" + root + "/new");
            assertThat(backup.get()).isZero();
        }
        try (var restored = member("new")) {
            assertThat(restored.propose(2L).join()).isEqualTo(42);
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void sigtermLeavesNoFile() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            silent.setSoTimeout(100_000);
            Process job = new ProcessBuilder(Jvm.with()
                            .command(
                                    BackupPipesTest.class,
                                    "backup",
                                    root + "/monday",
                                    "--timeout=100s",
                                    "--at=127.0.0.1:" + silent.getLocalPort()))
                    .start();
            try {
                Socket connection = silent.accept();
                try (connection) {
                    assertThat(root).isDirectoryContaining("glob:**.tmp");
                    job.destroy();
                    assertThat(job.waitFor()).isEqualTo(143);
                }
            } finally {
                job.destroyForcibly();
            }
        }
        assertThat(root).isEmptyDirectory();
    }
}
