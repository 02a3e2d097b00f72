package dev.coracle.cli.manual;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the manual's change feed, and runs it on members and on a host. */
@Tag("slow")
class ChangeFeedRecipeTest {
    private static final String PAGE = "docs/guide/change-feed.md";

    private static final String SCENARIO = """

        ```java
        import static org.assertj.core.api.Assertions.*;

        import dev.coracle.*;
        import dev.coracle.testsupport.Await;
        import java.nio.file.Path;
        import java.time.Duration;
        import java.util.*;
        import java.util.concurrent.*;

        public class Scenario {
            static final Codec<Journal.Request> REQUESTS = Codec.records(Journal.Request.class);
            static final Codec<Journal.Page> PAGES = Codec.records(Journal.Page.class);
            static final Executor READERS = task -> new Thread(task).start();

            public static void run(Path folder) throws Exception {
                try (var first = member(folder.resolve("first")).start();
                        var client = client(first)) {
                    long trimmed = consume(client);
                    first.snapshot().get();
                    try (var second = member(folder.resolve("second")).join(first.raftAddress()).start()) {
                        Journal.Page page = second.readAsync(Consistency.LINEARIZABLE,
                                journal -> journal.queryAsync(new Journal.Pull(trimmed, 0), Await.TIMEOUT), Await.TIMEOUT).get();
                        assertThat(page.changes()).hasSize(51);
                        Verification verified = first.verify(Await.TIMEOUT).get();
                        assertThat(verified.digests()).hasSize(2);
                        assertThat(verified.differing()).isEmpty();
                    }
                }
                restore(folder);
                var type = GroupType.of("journal", group -> new Journal(READERS), REQUESTS, PAGES);
                try (RaftHost host = RaftHost.builder().raftAddress("127.0.0.1:0").requestTimeout(Await.TIMEOUT)
                        .dataDirectory(folder.resolve("host")).group("journal", type).start()) {
                    consume(host.client("journal", type));
                }
            }

            static void restore(Path folder) throws Exception {
                var backup = new java.io.ByteArrayOutputStream();
                List<Journal.Change> seen;
                try (var original = member(folder.resolve("original")).start(); var client = client(original)) {
                    client.propose(new Journal.Put("key", "kept")).get();
                    original.backup(backup);
                    for (int i = 0; i < 20; i++) {
                        client.propose(new Journal.Put("key", "lost")).get();
                    }
                    seen = pull(client, 0).get();
                }
                StoppedMember.restore(new java.io.ByteArrayInputStream(backup.toByteArray()), folder.resolve("restored"));
                try (var restored = member(folder.resolve("restored")).start(); var client = client(restored)) {
                    for (int i = 0; i < 40; i++) {
                        client.propose(new Journal.Put("key", "new")).get();
                    }
                    assertThat(pull(client, seen.get(0)).get()).hasSize(40);
                    for (Journal.Change lost : seen.subList(1, seen.size())) {
                        assertThatThrownBy(pull(client, lost)::get).hasMessageContaining("a restore has lost");
                    }
                }
            }

            static RaftClient<Journal.Request, Journal.Page> client(Raft<?, ?, ?> member) {
                return RaftClient.builder(REQUESTS, PAGES).addresses(member.raftAddress()).requestTimeout(Await.TIMEOUT).open();
            }

            static CompletableFuture<List<Journal.Change>> pull(RaftClient<Journal.Request, Journal.Page> client, Journal.Change last) {
                return client.poll(new Journal.Pull(last.index(), last.time()), Await.TIMEOUT).thenApply(Journal.Page::changes);
            }

            static RaftBuilder<Journal.Request, Journal.Page, Journal> member(Path directory) {
                return Raft.builder(new Journal(READERS), REQUESTS, PAGES).raftAddress("127.0.0.1:0")
                        .dataDirectory(directory).requestTimeout(Await.TIMEOUT).catchUpEntries(1);
            }

            /** Returns the index through which it has trimmed the feed. */
            static long consume(RaftClient<Journal.Request, Journal.Page> client) throws Exception {
                for (int i = 0; i < 150; i++) {
                    client.propose(new Journal.Put("key", "" + i)).get();
                }
                List<Journal.Change> all = new ArrayList<>(pull(client, 0).get());
                assertThat(all).hasSize(100);
                long trimmed = all.get(99).index();
                client.propose(new Journal.Trim(trimmed)).get();
                client.propose(new Journal.Trim(1)).get();
                assertThatThrownBy(client.propose(new Journal.Trim(Long.MAX_VALUE))::get).hasMessageContaining("invalid");
                assertThatThrownBy(pull(client, trimmed - 1)::get).hasMessageContaining("trimmed through " + trimmed);
                all.addAll(pull(client, trimmed).get());

                assertThat(pull(client, all.get(149)).get()).isEmpty();
                client.propose(new Journal.Put("key", "150")).get();
                all.addAll(pull(client, all.get(149)).get());
                assertThat(all).hasSize(151);
                for (int i = 0; i < all.size(); i++) {
                    assertThat(all.get(i).put().value()).isEqualTo("" + i);
                }
                return trimmed;
            }

            static CompletableFuture<List<Journal.Change>> pull(RaftClient<Journal.Request, Journal.Page> client, long after) {
                return client.poll(new Journal.Pull(after, 0), Await.TIMEOUT).thenApply(Journal.Page::changes);
            }
        }
        ```
        """;

    @Test
    void aConsumerGetsEachChangeInOrderOrLearnsThatItCannot(@TempDir Path folder) throws Exception {
        Page page = new Page(PAGE, Page.read(PAGE).text() + SCENARIO);
        Examples.compile(List.of(page), folder);
        try (var loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            loader.loadClass(Examples.packageOf(page) + ".Scenario")
                    .getMethod("run", Path.class)
                    .invoke(null, folder);
        }
    }
}
