package dev.coracle.rocksdb;

import static dev.coracle.rocksdb.Table.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.slf4j.LoggerFactory;

@Tag("slow")
class RocksDbViewTest {
    @TempDir
    private Path root;

    private final Table table = new Table(options -> options.setEnableBlobFiles(true), "more");
    private final ExecutorService readers = Executors.newCachedThreadPool();
    private final Logger logger = (Logger) LoggerFactory.getLogger(RocksDbView.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void open() throws Exception {
        log.start();
        logger.addAppender(log);
        table.open(Files.createDirectory(root.resolve("state")));
        table.put("a", "1");
        table.put("b", "2");
    }

    @AfterEach
    void close() {
        logger.detachAppender(log);
        readers.shutdownNow();
        table.close();
    }

    private long snapshots() throws RocksDBException {
        return table.db().getLongProperty("rocksdb.num-snapshots");
    }

    @Test
    void aViewDoesNotSeeLaterChangesOrFamilies() throws Exception {
        try (RocksDbView view = table.openView()) {
            table.put("a", "3");
            table.delete(bytes("b"));
            table.put("more", bytes("c"), bytes("4"));
            table.db().compactRange();

            assertThat(Table.rows(view, "default")).containsExactly("a=1", "b=2");
            assertThat(view.get(bytes("a"))).isEqualTo(bytes("1"));
            assertThat(Table.rows(view, "more")).isEmpty();
            assertThat(view.get("more", bytes("c"))).isNull();
        }
        assertThat(snapshots()).isZero();
    }

    @Test
    void aViewIsReadWhileAnotherThreadHoldsTheMonitor() throws Exception {
        RocksDbView view = table.openView();
        synchronized (table) {
            assertThat(readers.submit(() -> Table.rows(view, "default")).get()).hasSize(2);
            readers.submit(() -> view.close()).get();
        }
    }

    @Test
    void aBlockedScanDelaysNeitherWritesNorClosingAndThenFails() throws Exception {
        CompletableFuture<Boolean> entered = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        var scan = table.readView(readers, view -> {
            view.scan(new byte[0], (key, value) -> entered.complete(true) && resumed.join());
            return "complete";
        });
        entered.get();

        table.put("c", "3");
        table.checkpoint(root.resolve("checkpoint"));
        table.close();
        table.open(root.resolve("checkpoint"));
        resumed.complete(true);

        assertThatThrownBy(scan::get)
                .hasCauseInstanceOf(IllegalStateException.class)
                .hasMessageContaining("stopped or restored a snapshot");
    }

    @Test
    void aClosedViewThrowsAlsoInItsOwnScan() {
        RocksDbView view = table.openView();
        assertThatThrownBy(() -> view.scan(new byte[0], (key, value) -> {
                    view.close();
                    return true;
                }))
                .hasMessageContaining("closed by the application");
        table.close();
        view.close();

        assertThatThrownBy(() -> view.get(bytes("a"))).hasMessageContaining("closed by the application");
        assertThatThrownBy(() -> Table.rows(view, "more")).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(table::openView).hasMessageContaining("is not open");
    }

    @Test
    void readsThatRaceWithClosingAreCompleteOrFail() throws Exception {
        table.put("more", bytes("c"), bytes("3"));
        Path checkpoint = root.resolve("checkpoint");
        table.checkpoint(checkpoint);
        for (int round = 0; round < 20; round++) {
            RocksDbView view = table.openView();
            CountDownLatch reading = new CountDownLatch(3);
            List<Future<?>> reads = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                reads.add(readers.submit(() -> {
                    reading.countDown();
                    while (true) {
                        assertThat(Table.rows(view, "default")).containsExactly("a=1", "b=2");
                        assertThat(view.get("more", bytes("c"))).isEqualTo(bytes("3"));
                    }
                }));
            }
            reading.await();
            Future<?> closing = readers.submit(round % 2 == 0 ? view::close : () -> {});
            table.close();
            table.open(checkpoint);

            closing.get();
            reads.forEach(read -> assertThatThrownBy(read::get).hasCauseInstanceOf(IllegalStateException.class));
        }
    }

    @Test
    void readViewClosesItsViewHoweverItEnds() throws Exception {
        List<Runnable> queued = new ArrayList<>();
        var found = table.readView(queued::add, view -> view.get(bytes("a")));
        var failed = table.readView(queued::add, view -> view.get("other", bytes("a")));
        table.readView(task -> {}, view -> true).cancel(true);
        queued.forEach(Runnable::run);
        assertThat(found.get()).isEqualTo(bytes("1"));
        assertThatThrownBy(failed::get).hasCauseInstanceOf(IllegalArgumentException.class);
        readers.shutdown();
        assertThatThrownBy(() -> table.readView(readers, view -> true).get())
                .isInstanceOf(RejectedExecutionException.class);

        assertThat(snapshots()).isZero();
    }

    @Test
    void anotherThreadCannotOpenAViewOfHalfACommand() {
        Runnable command = () -> {
            table.put("a", "half");
            assertThatThrownBy(() -> readers.submit(table::openView).get()).hasMessageContaining("only in a query");
        };
        table.apply(command, EntryInfo.of(1, null));
    }

    @Test
    void forgottenViewsAreBoundedAndReportedButARunningScanSurvives() throws Exception {
        RocksDbView scanned = table.openView();
        RocksDbView forgotten = table.openView();
        scanned.scan(new byte[0], (key, value) -> {
            for (int i = 0; i < OpenViews.MAX_VIEWS; i++) {
                table.openView();
            }
            return true;
        });

        assertThat(snapshots()).isEqualTo(OpenViews.MAX_VIEWS);
        assertThatThrownBy(() -> forgotten.get(bytes("a"))).hasMessageContaining("the oldest of 10000");
        assertThat(log.list).singleElement().asString().contains("Close each view");
    }

    @Test
    void onlyAnOldViewIsReportedAndItStaysOpen() {
        OpenViews views = new OpenViews(root);
        long now = System.nanoTime();
        RocksDbView view = table.openView();
        views.add(view, now);
        views.reportForgotten(now + OpenViews.REPORT_NANOS - 1);
        assertThat(log.list).isEmpty();

        views.reportForgotten(now + OpenViews.REPORT_NANOS);
        views.reportForgotten(now + OpenViews.REPORT_NANOS + 1);
        assertThat(log.list).singleElement().asString().contains("the oldest for 600 s");
        assertThat(view.get(bytes("a"))).isNotNull();
    }

    @Test
    void aDamagedFileFailsAScanInsteadOfEndingIt() throws Exception {
        table.checkpoint(root.resolve("checkpoint"));
        try (var files = Files.list(root.resolve("state"))) {
            Path blob = files.filter(file -> file.toString().endsWith(".blob"))
                    .findAny()
                    .orElseThrow();
            Files.write(blob, new byte[(int) Files.size(blob)]);
        }

        assertThatThrownBy(() -> table.rows("default"))
                .isInstanceOf(DiskStateMachine.StorageFailedException.class)
                .hasMessageContaining("is damaged");
    }
}
