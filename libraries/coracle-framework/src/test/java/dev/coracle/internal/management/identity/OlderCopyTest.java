package dev.coracle.internal.management.identity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Cluster;
import dev.coracle.Journal;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StoppedMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Directories that are put back from older copies. */
@Tag("slow")
class OlderCopyTest {
    @TempDir
    private Path root;

    private Cluster cluster;
    private List<Member> members;

    @BeforeEach
    void create() throws Exception {
        cluster = new Cluster(root);
        members = Cluster.listed(3);
        propose(cluster.startListed(members), "before");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static void propose(List<Raft<String, Long, Journal>> rafts, String command) {
        for (int i = 0; i < 10; i++) {
            rafts.get(i % rafts.size()).propose(command + i).join();
        }
    }

    private Raft<String, Long, Journal> start(int member) throws Exception {
        return cluster.startListed(members.get(member - 1), members);
    }

    private static void copy(Path from, Path to) throws IOException {
        if (Files.exists(to)) {
            try (Stream<Path> old = Files.walk(to)) {
                old.sorted(Comparator.reverseOrder())
                        .forEach(path -> path.toFile().delete());
            }
        }
        try (Stream<Path> files = Files.walk(from)) {
            files.forEach(file -> {
                try {
                    Files.copy(file, to.resolve(from.relativize(file).toString()));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    @Test
    void aMemberThatLostWhatItHadAcknowledgedSaysSo() throws Exception {
        Raft<String, Long, Journal> leader =
                Cluster.leaderOf(List.of(cluster.get("a"), cluster.get("b"), cluster.get("c")));
        String older = leader.id() == 1 ? "b" : "a";
        int number = older.charAt(0) - 'a' + 1;
        cluster.stop(older);
        copy(cluster.directory(older), root.resolve("older"));
        Raft<String, Long, Journal> again = start(number);
        propose(List.of(leader), "after");
        assertThat(Cluster.lines(again)).hasSize(20);
        cluster.stop(older);
        // As if the copy were of the time since the last start, which the others cannot tell from the original.
        Path starts = cluster.directory(older).resolve("starts");
        Files.copy(starts, root.resolve("older/starts"), StandardCopyOption.REPLACE_EXISTING);
        copy(root.resolve("older"), cluster.directory(older));
        assertThat(reason(start(number))).contains("this member has lost entries that it had acknowledged");
    }

    private static String reason(Raft<String, Long, Journal> raft) throws Exception {
        return raft.stopped()
                .get(Cluster.PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .text();
    }

    @Test
    void theOnlyMemberThatHasWhatWasAcknowledgedStopsAndSaysSo() throws Exception {
        for (String name : List.of("b", "c")) {
            cluster.stop(name);
            copy(cluster.directory(name), root.resolve("older-" + name));
            start(name.charAt(0) - 'a' + 1);
        }
        propose(List.of(cluster.get("a"), cluster.get("b"), cluster.get("c")), "after");
        for (String name : List.of("a", "b", "c")) {
            cluster.stop(name);
        }
        copy(root.resolve("older-b"), cluster.directory("b"));
        copy(root.resolve("older-c"), cluster.directory("c"));
        start(2);
        start(3).propose("forgetful").join();

        assertThat(reason(start(1)))
                .as("by the log or by the hash, whichever comes first")
                .contains("may be the only one that has", "KEEP IT");
        cluster.stop("a");
        try (StoppedMember survivor = StoppedMember.open(cluster.directory("a"))) {
            survivor.beginNewCluster();
        }
        cluster.stop("b");
        cluster.stop("c");
        assertThat(Cluster.lines(start(1))).hasSize(20).endsWith("after9");
    }
}
