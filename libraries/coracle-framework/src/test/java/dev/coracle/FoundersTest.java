package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.testsupport.Await;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Members that all start with the same list of founders, on the real network. */
@Timeout(90)
@Tag("slow")
class FoundersTest {
    private final List<String> founders =
            Cluster.freeAddresses(3).stream().sorted().toList();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<Raft<String, Long, Journal>>> starts = new ArrayList<>();
    private Cluster cluster;

    @BeforeEach
    void open(@TempDir Path root) {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() throws InterruptedException {
        endWaits();
        for (var start : starts) {
            var unused = catchThrowable(() -> start.get().close());
        }
        cluster.close();
    }

    private void endWaits() throws InterruptedException {
        threads.shutdownNow();
        assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    }

    private Future<Raft<String, Long, Journal>> start(
            String directory, int founder, Consumer<RaftBuilder<String, Long, Journal>> more) {
        var builder =
                cluster.builder(directory).raftAddress(founders.get(founder)).founders(founders.toArray(String[]::new));
        more.accept(builder);
        starts.add(threads.submit((Callable<Raft<String, Long, Journal>>) builder::start));
        return starts.get(starts.size() - 1);
    }

    private ClusterIdentityFile fileIn(String directory) throws Exception {
        return ClusterIdentityFile.read(World.real().disk(), cluster.directory(directory));
    }

    /** Shortens the wait before a cluster is founded. */
    private static void hurry(RaftBuilder<?, ?, ?> builder) {
        builder.requestTimeout(Duration.ofMillis(200));
    }

    /** Waits until an empty founder tells a client these things. */
    private void awaitAnswer(int founder, String... parts) {
        try (var client = RaftClient.builder(Codec.utf8(), Codec.int64())
                .addresses(founders.get(founder))
                .requestTimeout(Duration.ofMillis(300))
                .open()) {
            Await.until("the answer has " + List.of(parts), () -> {
                String answer = String.valueOf(catchThrowable(client.propose("early")::join));
                return List.of(parts).stream().allMatch(answer::contains);
            });
        }
    }

    @Test
    void foundersWithCertificateRolesFormOneCluster() throws Exception {
        TlsFiles files = TlsFixtures.tls("member");
        for (int i = 2; i >= 0; i--) {
            var unused = start("pod" + i, i, builder -> builder.tls(files).certificateRoles(true));
        }
        for (int i = 0; i < 3; i++) {
            var raft = starts.get(2 - i).get();
            assertThat(raft.id()).isEqualTo(i + 1);
            assertThat(raft.propose("line", Cluster.PATIENCE).join()).isEqualTo(i + 1);
        }
    }

    @Test
    void aFounderThatIsStillWaitingCausesNoWarning() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger("dev.coracle");
        Level level = logger.getLevel();
        List<ILoggingEvent> events = new CopyOnWriteArrayList<>();
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = events;
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.DEBUG);
        try {
            // The member calls the waiting founder, as one that has just bootstrapped does.
            cluster.start("other").close();
            cluster.start("other", builder -> builder.join(founders.get(0)).removeLostAfter(Duration.ofMinutes(1), 3));
            var unused = start("pod0", 0, builder -> {});
            Predicate<ILoggingEvent> refused =
                    event -> event.getFormattedMessage().contains("the process here has no data");
            Await.until("it is refused", () -> events.stream().anyMatch(refused));
            assertThat(events)
                    .filteredOn(refused)
                    .allMatch(event -> event.getLevel().equals(Level.DEBUG));
        } finally {
            logger.detachAppender(log);
            logger.setLevel(level);
        }
    }

    @Test
    void silenceAndStrangersMeanWaitingAndTheErrorsSayForWhom() throws Exception {
        cluster.start("other", builder -> builder.raftAddress(founders.get(1)).kind(ClusterKind.STORE));
        var waiting = start("pod0", 0, FoundersTest::hurry);
        awaitAnswer(0, "not a member yet", "is waiting for " + founders.get(1), "runs a store", founders.get(2));

        endWaits();
        assertThatThrownBy(waiting::get)
                .cause()
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("interrupted", founders.get(1), founders.get(2));
        assertThat(cluster.directory("pod0").resolve("cluster")).doesNotExist();
    }

    @Test
    void aPodThatTheLeaderCannotReachLogsOnceAndKeepsNothingOfItsAttempts() throws Exception {
        cluster.start("first", builder -> builder.raftAddress(founders.get(0)));
        var pod = cluster.builder("pod")
                .advertiseAddress(founders.get(1))
                .founders(founders.get(0))
                .tickInterval(Duration.ofMillis(5));
        List<WeakReference<Object>> waits = new CopyOnWriteArrayList<>();
        Logger logger = (Logger) LoggerFactory.getLogger("dev.coracle");
        Level level = logger.getLevel();
        List<ILoggingEvent> events = new CopyOnWriteArrayList<>();
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = events;
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.INFO);
        try {
            starts.add(threads.submit(() -> pod.start(notingWaits(waits))));
            Predicate<ILoggingEvent> refused =
                    event -> event.getFormattedMessage().contains("is waiting to be added");
            Await.until("it is refused", () -> events.stream().anyMatch(refused));
            waits.clear();
            Await.until("it has tried again", () -> waits.size() >= 8);
            assertThat(events).filteredOn(refused).hasSize(1);
            assertThat(events)
                    .extracting(ILoggingEvent::getFormattedMessage)
                    .noneMatch(line -> line.contains("bootstrap listener"))
                    .noneMatch(line -> line.contains("member " + Long.MAX_VALUE));
            Await.until("the first attempt is garbage", () -> {
                System.gc();
                return waits.get(0).refersTo(null) && waits.get(1).refersTo(null);
            });
        } finally {
            logger.detachAppender(log);
            logger.setLevel(level);
        }
    }

    /** The real world, which notes each future that a start waits for. */
    private static World notingWaits(List<WeakReference<Object>> waits) {
        World real = World.real();
        InvocationHandler noting = (proxy, method, arguments) -> {
            if (method.getName().equals("await")) {
                waits.add(new WeakReference<>(arguments[0]));
            }
            try {
                return method.invoke(real.threads(), arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        Object threads =
                Proxy.newProxyInstance(World.class.getClassLoader(), new Class<?>[] {World.Threads.class}, noting);
        return new World(real.clock(), real.disk(), real.random(), (World.Threads) threads, real.networks());
    }

    @Test
    @Tag("long")
    void inAClusterThatWasListedEmptyAndRemovedMembersReturnWithNewIds() throws Exception {
        var listed = cluster.startListed(List.of(
                Member.voter(1, founders.get(0)), Member.voter(2, founders.get(1)), Member.voter(3, founders.get(2))));
        listed.get(1).propose("kept").join();
        cluster.stop("a");
        var replacement = start("emptied", 0, builder -> {}).get();
        assertThat(replacement.members()).extracting(Member::id).containsExactly(2L, 3L, replacement.id());
        assertThat(Cluster.lines(replacement)).containsExactly("kept");

        replacement.leave().join();
        var returned = start("emptied", 0, builder -> {}).get();
        assertThat(returned.id()).isGreaterThan(replacement.id());
        assertThat(Cluster.lines(returned)).containsExactly("kept");
    }

    @Test
    @Tag("long")
    void copiesOfAWaitingDirectoryGetDifferentIds() throws Exception {
        for (int i = 0; i < 3; i++) {
            Files.createFile(Files.createDirectory(cluster.directory("pod" + i)).resolve("waiting.1f"));
            var unused = start("pod" + i, i, FoundersTest::hurry);
        }
        for (int i = 0; i < 3; i++) {
            assertThat(starts.get(i).get().id()).isEqualTo(i + 1);
            assertThat(starts.get(i).get().propose("line", Cluster.PATIENCE).join())
                    .isEqualTo(i + 1);
        }
    }

    /** @param replicated whether the member got the log before it went down, or only its id */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("long")
    void aMemberThatWasRemovedWhileItWasDownReturnsWithANewId(boolean replicated) throws Exception {
        var first = cluster.start("first", builder -> builder.raftAddress(founders.get(0)));
        cluster.start("second", builder -> builder.join(founders.get(0)));
        var removed = start("pod", 2, builder -> {}).get();
        removed.close();
        first.remove(removed.id()).join();
        String directory = replicated ? "pod" : "new";
        if (!replicated) {
            fileIn("pod")
                    .withState(ClusterIdentityFile.State.NEW)
                    .write(World.real().disk(), Files.createDirectory(cluster.directory(directory)));
        }

        assertThat(start(directory, 2, builder -> {}).get().id()).isGreaterThan(removed.id());
    }

    @Test
    @Tag("long")
    void theCallsOfALaterMemberKeepEmptiedFoundersFromFounding() throws Exception {
        var first = cluster.start("first", builder -> builder.raftAddress(founders.get(0)));
        var later = cluster.start("later", builder -> builder.founders(founders.toArray(String[]::new)));
        assertThat(first.members()).hasSize(2);
        cluster.stop("first");
        for (int i = 0; i < 3; i++) {
            var unused = start("pod" + i, i, builder -> {});
        }
        awaitAnswer(0, later.raftAddress() + " (a member of the cluster");
    }

    @Test
    void contradictingSettingsAreRefused() {
        assertThatThrownBy(() -> cluster.builder("a").founders()).hasMessageStartingWith("founders: give");
        assertThatThrownBy(() -> cluster.builder("a").founders("a:1", "a:1"))
                .hasMessageContaining("duplicate address a:1");
        assertThatThrownBy(cluster.builder("a").founders("a:1").id(2)::start).hasMessageStartingWith("id: 2");
        assertThatThrownBy(cluster.builder("a").founders("a:1").dialect(Dialect.RAFT_RS)::start)
                .hasMessageContaining("native dialect");
        assertThatThrownBy(cluster.builder("a").founders("a:1").raftAddress("127.0.0.1:0")::start)
                .hasMessageStartingWith("raftAddress: 127.0.0.1:0");
    }
}
