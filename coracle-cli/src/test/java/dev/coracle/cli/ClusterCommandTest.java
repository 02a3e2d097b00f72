package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.TlsFiles;
import dev.coracle.testsupport.Keytool;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterCommandTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @TempDir
    private Path root;

    private int recover(String answer, String... arguments) {
        return run(answer, "recover", arguments);
    }

    private int run(String answer, String command, String... arguments) {
        List<String> all = new ArrayList<>(List.of("cluster", command));
        all.addAll(List.of(arguments));
        return Answered.run(answer, new PrintWriter(out, true), new PrintWriter(err, true), all);
    }

    /** Counts what it is given. */
    private static final class Counter implements StateMachine<String, Long> {
        private long count;

        @Override
        public Long apply(String command) {
            return ++count;
        }

        @Override
        public PinnedState snapshot() {
            long now = count;
            return target -> new DataOutputStream(target).writeLong(now);
        }

        @Override
        public void restore(InputStream source) throws IOException {
            count = new DataInputStream(source).readLong();
        }
    }

    private Raft<String, Long, Counter> start(Path directory) throws Exception {
        return Raft.builder(new Counter(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .start();
    }

    @Test
    @Tag("slow")
    void aMemberBeginsANewClusterOnceItsDirectoryWasNamed() throws Exception {
        Path directory = root.resolve("a");
        try (Raft<String, Long, Counter> raft = start(directory)) {
            raft.propose("one").join();
            assertThat(recover("a", directory.toString())).isOne();
            assertThat(err.toString()).contains("in use by another member");
        }
        assertThat(recover("b", directory.toString())).isOne();
        assertThat(err.toString()).contains("nothing was changed: \"b\" is not a");
        assertThat(recover("a", directory.toString())).isZero();
        // The number of entries that record outcomes depends on timing.
        assertThat(out.toString())
                .contains("members of its cluster: 1", "done: start")
                .containsPattern("last entry: term \\d+, index [5-7]\\b");
        try (Raft<String, Long, Counter> raft = start(directory)) {
            assertThat(raft.propose("two").join()).isEqualTo(2);
        }
    }

    /** A file with what {@code bytes} are, as text. */
    private Path pem(String name, String kind, byte[] bytes) throws IOException {
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
        return Files.writeString(
                root.resolve(name), "-----BEGIN " + kind + "-----\n" + text + "\n-----END " + kind + "-----\n");
    }

    @Test
    @Tag("slow")
    void aClusterWithTlsIsBackedUpWithACertificate() throws Exception {
        Path keys = root.resolve("keys");
        String password = "only a test";
        Keytool.selfSigned(keys, password, "node", "node");
        KeyStore store = KeyStore.getInstance(keys.toFile(), password.toCharArray());
        Path certificate =
                pem("certificate", "CERTIFICATE", store.getCertificate("node").getEncoded());
        Path key = pem(
                "key",
                "PRIVATE KEY",
                store.getKey("node", password.toCharArray()).getEncoded());

        String file = root.resolve("backup").toString();
        try (Raft<String, Long, Counter> raft = Raft.builder(new Counter(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve("a"))
                .tls(TlsFiles.of(certificate, key, certificate))
                .start()) {
            raft.propose("one").join();
            String at = "--at=" + raft.raftAddress();
            String authority = "--cacert=" + certificate;
            assertThat(run(null, "backup", file, at, authority, "--cert=" + certificate, "--key=" + key))
                    .as("%s", err)
                    .isZero();

            assertThat(run(null, "backup", file + "2", at, authority)).isOne();
            assertThat(run(null, "backup", file + "2", at)).isOne();
            assertThat(run(null, "backup", file + "2", at, authority, "--key=" + key))
                    .isEqualTo(2);
            assertThat(err.toString()).contains("--cert and --key must be used together");
            assertThat(run(null, "backup", file + "2", at, "--key=" + key)).isEqualTo(2);
            assertThat(err.toString()).contains("need --cacert");
            assertThat(run(null, "backup", file + "2", at, "--cacert=" + root.resolve("none")))
                    .isEqualTo(2);
            assertThat(err.toString()).contains("--cacert: there is no file");
            assertThat(run(null, "backup", file + "2", at, "--cacert=" + keys)).isEqualTo(2);
            assertThat(err.toString()).contains("keys holds a key store: it needs a password");
        }
    }

    @Test
    @Tag("slow")
    void aBackupOfARunningClusterIsRestoredToAnotherDirectory() throws Exception {
        String file = root.resolve("backup").toString();
        try (Raft<String, Long, Counter> raft = start(root.resolve("a"))) {
            raft.propose("one").join();
            assertThat(run(null, "backup", file, "--at", raft.raftAddress())).isZero();
            assertThat(Files.getPosixFilePermissions(Path.of(file)))
                    .as("like those of a data directory")
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
            assertThat(run(null, "backup", file + "/no/folder", "--at", raft.raftAddress()))
                    .isOne();
            assertThat(err.toString()).contains("there is no directory ");
            assertThat(run(null, "backup", file, "--at", raft.raftAddress())).isOne();
            assertThat(err.toString()).contains("name another file");
        }
        assertThat(run(null, "backup", file + "2", "--at", "nowhere")).isEqualTo(2);
        assertThat(run(null, "backup", file + "2", "--from", root.resolve("a").toString()))
                .isZero();
        for (String backup : new String[] {file, file + "2"}) {
            Path directory = Path.of(backup + "-restored");
            assertThat(run(null, "restore", backup, "--data-dir", directory.toString()))
                    .isZero();
            assertThat(run(null, "restore", backup, "--data-dir", directory.toString()))
                    .isOne();
            assertThat(err.toString()).contains("restore into an empty directory");
            try (Raft<String, Long, Counter> raft = start(directory)) {
                assertThat(raft.propose("two").join()).isEqualTo(2);
            }
        }
        assertThat(run(
                        null,
                        "restore",
                        file + "3",
                        "--data-dir",
                        root.resolve("b").toString()))
                .isOne();
        assertThat(err.toString()).contains("there is no file");
    }

    @Test
    void aDirectoryWithoutAMemberIsNoneToRecover() {
        assertThat(recover(null, root.toString(), "--yes")).isOne();
        assertThat(err.toString()).contains(root + " holds no member");
    }
}
