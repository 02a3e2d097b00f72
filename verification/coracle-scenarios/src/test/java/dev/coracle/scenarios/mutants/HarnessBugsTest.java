package dev.coracle.scenarios.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.coracle.testsupport.mutants.Mutant;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.slf4j.LoggerFactory;

/**
 * Plants each of the {@link HarnessBugs}, and runs seeds until one finds it. The results go to
 * {@code target/harness-bugs.md}.
 */
@Tag("long")
@Tag("background")
class HarnessBugsTest {
    private static final int CONTROL_SEEDS = 3;

    /** A bug that makes a run endless fails the test after this time. The run's thread is abandoned. At the lowest priority, a sound run can take many minutes. */
    private static final long LIMIT_MINUTES = 45;

    /** Whether to hunt the bugs that no seed has found so far, instead of the usual ones. */
    private static final boolean ELUSIVE = Boolean.getBoolean("coracle.harness.elusive");

    /** How many seeds may pass before a bug must be found. Most bugs are found by the first few. */
    private static final int SEEDS = Integer.getInteger("coracle.harness.seeds", ELUSIVE ? 2_000 : 200);

    /** Only bugs whose names contain a match of this pattern are planted. */
    private static final Pattern ONLY = Pattern.compile(System.getProperty("coracle.harness.only", ""));

    private static final List<Mutant> BUGS = (ELUSIVE ? HarnessBugs.ELUSIVE : HarnessBugs.ALL)
            .stream().filter(bug -> ONLY.matcher(bug.name()).find()).toList();

    private static final Map<Mutant, Future<Optional<HarnessHunt.Found>>> HUNTS = new LinkedHashMap<>();
    private static final Map<Mutant, HarnessHunt.Found> FOUND = new HashMap<>();

    private static ExecutorService threads;
    private static Future<Optional<HarnessHunt.Found>> control;

    @BeforeAll
    static void start() {
        ((Logger) LoggerFactory.getLogger("dev.coracle")).setLevel(Level.OFF);
        threads = Executors.newFixedThreadPool(2, task -> {
            Thread thread = new Thread(task, "harness bugs");
            thread.setDaemon(true);
            return thread;
        });
        Set<String> files = new TreeSet<>();
        BUGS.forEach(mutant -> files.add(mutant.file()));
        control = threads.submit(() -> HarnessHunt.withoutABug(files, CONTROL_SEEDS));
        for (Mutant mutant : BUGS) {
            HUNTS.put(mutant, threads.submit(() -> HarnessHunt.after(mutant, SEEDS)));
        }
    }

    @AfterAll
    static void stop() {
        threads.shutdownNow();
    }

    /** The control: finding a planted bug means nothing if the unchanged code fails too. */
    @Test
    void unchangedSourcesPass() throws Throwable {
        assertThat(resultOf(control)).isEmpty();
    }

    @TestFactory
    Stream<DynamicTest> everyMutantIsDetected() {
        Stream<DynamicTest> bugs =
                BUGS.stream().map(mutant -> DynamicTest.dynamicTest(mutant.name(), () -> requireFound(mutant)));
        return Stream.concat(
                bugs, Stream.of(DynamicTest.dynamicTest("all are in the report", HarnessBugsTest::report)));
    }

    private static void requireFound(Mutant mutant) throws Throwable {
        Optional<HarnessHunt.Found> found = resultOf(HUNTS.get(mutant));
        System.out.println(mutant.name() + ": " + found);
        assertThat(found).as("%s: survives %d seeds", mutant.name(), SEEDS).isPresent();
        FOUND.put(mutant, found.orElseThrow());
    }

    private static Optional<HarnessHunt.Found> resultOf(Future<Optional<HarnessHunt.Found>> search) throws Throwable {
        try {
            return search.get(LIMIT_MINUTES, TimeUnit.MINUTES);
        } catch (ExecutionException failed) {
            throw failed.getCause();
        }
    }

    private static void report() throws IOException {
        assertThat(FOUND).as("what was found").isNotEmpty();
        if (BUGS.equals(HarnessBugs.ALL)) {
            assertThat(FOUND).as("what was found").hasSameSizeAs(BUGS);
            Files.writeString(HarnessDocument.FILE, HarnessDocument.of(FOUND));
            System.out.println("written: " + HarnessDocument.FILE);
        }
    }
}
