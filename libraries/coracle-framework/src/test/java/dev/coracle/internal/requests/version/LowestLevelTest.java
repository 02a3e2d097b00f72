package dev.coracle.internal.requests.version;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Cluster;
import dev.coracle.Journal;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.effects.Once;
import dev.coracle.testsupport.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Level 10 is required without an operator and without all members, unlike an application version. */
@Tag("slow")
@Timeout(120)
class LowestLevelTest {
    @TempDir
    Path root;

    private final List<Member> members = Cluster.listed(3);

    private Raft<String, Long, Journal> startAllAndStopTheThird(Cluster cluster) throws Exception {
        var all = cluster.startListed(members);
        all.get(0).propose("").join();
        Cluster.handOver(all.get(0), 1);
        cluster.stop(Cluster.nameOf(3));
        return all.get(0);
    }

    @Test
    void theFirstIdempotencyKeySucceedsWhileAMemberIsDown() throws Exception {
        try (Cluster cluster = new Cluster(root)) {
            var first = startAllAndStopTheThird(cluster);
            assertThat(first.propose("one", Once.key("first")).join()).isEqualTo(2);

            cluster.startListed(members.get(2), members);
            Path file = cluster.directory(Cluster.nameOf(3)).resolve("cluster");
            Await.until(() -> Files.readString(file).contains("lowest-level=11"));
        }
    }

    @Test
    void aRefusalNamesTheFeatureAndAsksForAnUpgradeOnlyOfAnOlderMember() throws Exception {
        try (Cluster cluster = new Cluster(root)) {
            cluster.with(builder -> builder.applicationVersion(2).commandVersion(line -> line.isEmpty() ? 0 : 2));
            var first = startAllAndStopTheThird(cluster);
            assertThatThrownBy(first.propose("new")::join)
                    .hasMessageContainingAll("commands of application version 2", "member 3 does not answer")
                    .hasMessageNotContaining("Upgrade");

            cluster.with(builder -> builder.applicationVersion(1).commandVersion(line -> 0));
            Cluster.lines(cluster.startListed(members.get(2), members));
            Await.until(() -> first.propose("new")
                    .handle((count, failure) -> String.valueOf(failure))
                    .join()
                    .contains("member 3 has application version 1. Upgrade all members"));
        }
    }
}
