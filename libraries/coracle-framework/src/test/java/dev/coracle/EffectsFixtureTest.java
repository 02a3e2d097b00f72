package dev.coracle;

import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Publisher;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The file {@code effects-1/backup} is a backup of a stopped host, written when effects were introduced. Each of its groups has a
 * snapshot with pending effects and entries behind it, and the group {@code disk} has checkpoints. Never write it again.
 */
@Timeout(90)
@Tag("slow")
class EffectsFixtureTest {
    static final GroupType<String, Long, Scripted> ON_DISK =
            GroupType.of("disk", group -> new Scripted.OnDisk(), Codec.utf8(), Codec.int64());

    static RaftHostBuilder declare(RaftHostBuilder builder) {
        return builder.group("a", Scripted.TYPE).shards("s", Scripted.TYPE, 2).group("disk", ON_DISK);
    }

    @Test
    void itsPendingEffectsAreCarriedOut(@TempDir Path directory) throws Exception {
        Set<String> published = ConcurrentHashMap.newKeySet();
        try (Hosts hosts = new Hosts(directory);
                InputStream backup = EffectsFixtureTest.class.getResourceAsStream("/effects-1/backup")) {
            StoppedHost.restore(
                    hosts.directory(1), StoppedHost.Source.host(backup).publishing());
            RaftHost host = hosts.start(
                    1,
                    declare(hosts.alone(1).clusterName("fixture"))
                            .group("later", Scripted.TYPE)
                            .publisher(
                                    Scripted.NEWS,
                                    Publisher.blocking(events -> events.forEach(
                                            event -> published.add(event.group() + " " + event.value())))));

            until("the events", () -> published.containsAll(List.of("a one", "a two", "disk one", "disk two")));
            until(
                    "the messages",
                    () -> host.client("later", Scripted.TYPE).query("hello").join() == 4);
            for (String group : List.of("a", "disk")) {
                EffectsStatus status =
                        host.replica(group).orElseThrow().effects().status().join();
                assertThat(List.of(status.timers(), status.returned())).containsExactly(3L, 2L);
            }
            host.client("a", Scripted.TYPE).propose("send s k got").join();
            until(
                    "the next message",
                    () -> host.shards("s", Scripted.TYPE).of("k").query("got").join() == 5);
        }
    }

    /**
     * The file {@code effects-2/backup} was written when bindings were introduced. The snapshot of {@code a} has one to {@code t}, and
     * the entries behind it bind and abandon {@code gone}. Never write it again.
     */
    @Test
    void itsBindingsAreMadeAgain(@TempDir Path directory) throws Exception {
        try (Hosts hosts = new Hosts(directory);
                InputStream backup = EffectsFixtureTest.class.getResourceAsStream("/effects-2/backup")) {
            StoppedHost.restore(hosts.directory(1), StoppedHost.Source.host(backup));
            RaftHost host = hosts.start(1, hosts.alone(1).clusterName("fixture").type(Scripted.TYPE));

            assertThat(host.client("a", Scripted.TYPE).query("returned by gone").join())
                    .isOne();
            host.client("a", Scripted.TYPE).propose("send t - hello").join();
            until(
                    "the next message",
                    () -> host.client("t", Scripted.TYPE).query("hello").join() == 2);
        }
    }

    /**
     * The file {@code effects-3/backup} was written when level 8 was introduced. It has snapshots of version 3, and entries of the types 11 to 16:
     * a timer, an expired key, an accepted gap, and a group that was being deleted. Never write it again.
     */
    @Test
    void itsDigestsStillAgree(@TempDir Path directory) throws Exception {
        try (Hosts hosts = new Hosts(directory);
                InputStream backup = EffectsFixtureTest.class.getResourceAsStream("/effects-3/backup")) {
            StoppedHost.restore(hosts.directory(1), StoppedHost.Source.host(backup));
            // A higher version would never accept a difference, and so would send no message.
            RaftHost host = hosts.start(
                    1,
                    hosts.alone(1).clusterName("fixture").applicationVersion(1).type(Scripted.TYPE));
            assertThat(host.client("a", Scripted.TYPE).query("rang").join()).isEqualTo(1);
            EffectsStatus status =
                    host.replica("a").orElseThrow().effects().status().join();
            assertThat(List.of(
                            status.timers(),
                            status.keys(),
                            status.returned(),
                            status.backlogs().get(0).count()))
                    .containsExactly(1L, 0L, 1L, 2L);

            for (String sender : List.of("a", "closed")) {
                host.client(sender, Scripted.TYPE).propose("send b - got").join();
            }
            until(
                    "the messages",
                    () -> host.client("b", Scripted.TYPE).query("got").join() == 3);
        }
    }
}
