package dev.coracle.cli.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The manual's promises to operators, on every {@link Shape}. Timers are always pending. Snapshots travel slowly, so that a small state stands for a large
 * one. The store is exempt from the bugs of state machines, since it runs no code of the application.
 *
 * <p>The scenarios often wait, so they overlap. The class itself does not, since other classes replace the process's output and loggers.
 */
@Tag("long")
@Timeout(240)
class OperatorScenariosTest {
    @TempDir
    private Path directory;

    private Pods pods;

    private void found(Shape shape) throws Exception {
        pods = new Pods(shape, directory);
        pods.found();
    }

    @AfterEach
    void close() {
        pods.close();
    }

    /** Drops the logs of some pods, so that they can send only snapshots. */
    private void compact(List<Integer> those) {
        for (int pod : those) {
            pods.awaitStatus(0, "snapshot", pods.id(pod));
        }
    }

    /** upgrades.md, monitoring.md. */
    @ParameterizedTest
    @EnumSource
    @Execution(CONCURRENT)
    void whileOnePodIsDownOrBehindNoneThatSharesAStateWithItMayStop(Shape shape) throws Exception {
        found(shape);
        int down = Collections.min(
                pods.all(), Comparator.comparing(pod -> pods.partners(pod).size()));
        String id = pods.id(down);
        List<Integer> partners = pods.partners(down);
        List<Integer> strangers = pods.all().stream()
                .filter(pod -> pod != down && !partners.contains(pod))
                .toList();
        assertThat(strangers.isEmpty()).isEqualTo(shape != Shape.FIVE_HOSTS);
        int partner = partners.get(0);

        pods.stop(down);
        pods.awaitProblem("member " + id + " does not answer");
        partners.forEach(pod -> assertThat(pods.cluster("can-stop", pods.id(pod)))
                .as(pods::output)
                .isEqualTo(1));
        strangers.forEach(pod -> pods.awaitStatus(0, "can-stop", pods.id(pod)));
        pods.awaitStatus(0, "can-stop", id);
        IntStream.range(0, 5).forEach(any -> pods.write(partner));
        compact(partners);

        pods.start(down);
        pods.awaitReady(down);
        assertThat(pods.pod(down).parts())
                .filteredOn(Pod.Part::hasCopy)
                .isNotEmpty()
                .allSatisfy(part -> assertThat(part.readStale()).isEqualTo(6));
        assertThat(pods.cluster("can-stop", pods.id(partner), "--wait=1m"))
                .as(pods::output)
                .isZero();
        pods.stop(partner);
        pods.write(down);
        pods.start(partner);
        pods.assertNothingLost(partner);
        pods.awaitStatus(0, "status");
    }

    /** kubernetes.md. */
    @ParameterizedTest
    @EnumSource
    @Execution(CONCURRENT)
    void volumesAreReplacedAndPodsEvictedAsSoonAsAllAreReady(Shape shape) throws Exception {
        found(shape);
        compact(pods.all());
        pods.awaitStatus(0, "can-stop", "1", "--new-volume");

        for (int pod : pods.all()) {
            pods.stop(pod);
            pods.replaceVolume(pod);
            pods.start(pod);
            if (pod == 1) {
                // The new pod must go on waiting after a restart.
                pods.stop(pod);
                pods.start(pod);
            }
            pods.all().forEach(pods::awaitReady);
        }
        pods.stop(0);
        pods.write(1);
        pods.start(0);

        pods.assertNothingLost(2);
        pods.awaitCopies();
        pods.awaitStatus(0, "status");
        pods.awaitStatus(0, "verify");
    }

    /** membership.md, kubernetes.md. */
    @ParameterizedTest
    @EnumSource
    @Execution(CONCURRENT)
    void aRemovedPodThatReturnsWithItsVolumeJoinsInThatStart(Shape shape) throws Exception {
        found(shape);
        pods.stop(2);
        pods.awaitStatus(0, "remove", "3");
        pods.write(0);
        if (shape == Shape.FIVE_HOSTS) {
            pods.awaitCopies();
            pods.awaitStatus(0, "can-stop", "1", "--new-volume");
        } else {
            assertThat(pods.cluster("can-stop", "1", "--new-volume"))
                    .as("two voters")
                    .isEqualTo(1);
        }

        pods.start(2);
        assertThat(pods.pod(2).id()).isGreaterThan(shape.pods());
        pods.awaitShare(2);
        pods.assertNothingLost(2);
        pods.awaitStatus(0, "can-stop", "1", "--new-volume");
    }

    /** kubernetes.md. */
    @Test
    @Execution(CONCURRENT)
    void aDrainedPodStaysEmptyWhenItRestartsAndIsRemovedAfterItsEnd() throws Exception {
        found(Shape.FIVE_HOSTS);
        pods.awaitStatus(0, "drain", "5");
        pods.stop(4);
        pods.start(4);
        pods.awaitReady(4);
        pods.write(4);
        pods.awaitCopies();
        assertThat(pods.pod(4).parts()).noneMatch(Pod.Part::hasCopy);

        pods.stop(4);
        pods.awaitStatus(0, "remove", "5");
        pods.assertNothingLost(0);
        pods.awaitStatus(0, "status");
    }

    /** backup-and-recovery.md. */
    @ParameterizedTest
    @EnumSource
    @Execution(CONCURRENT)
    void aBackupFoundsANewClusterThatTheOthersJoin(Shape shape) throws Exception {
        found(shape);
        pods.blockPublishers();
        pods.write(0);
        String backup = directory.resolve("backup").toString();
        pods.awaitStatus(0, "backup", backup);
        for (int pod : pods.all()) {
            pods.stop(pod);
            pods.replaceVolume(pod);
        }
        assertThat(pods.offline("restore", backup, "--data-dir=" + pods.volume(0)))
                .as(pods::output)
                .isZero();
        pods.unblockPublishers();
        pods.start(0);
        pods.start(1);
        if (shape != Shape.STORE) {
            pods.awaitProblem("cluster effects --release");
            pods.awaitStatus(0, "effects", "--release");
        }
        if (shape == Shape.FIVE_HOSTS) {
            for (int pod = 2; pod < shape.pods(); pod++) {
                pods.start(pod);
            }
            pods.all().forEach(pods::awaitShare);
        }
        pods.assertNothingLost(1);
    }

    /** monitoring.md. */
    @ParameterizedTest
    @EnumSource
    @Execution(CONCURRENT)
    void theWarningOfEachStateReachesTheStatusAndLeavesPodsReady(Shape shape) throws Exception {
        found(shape);
        pods.pod(0).parts().forEach(part -> Pods.repeat(part::overfill));
        if (shape != Shape.STORE) {
            pods.awaitProblem("the numbers are full");
        }
        if (shape != Shape.HEAP && shape != Shape.DISK) {
            pods.awaitProblem("the store is");
            assertThat(pods.output()).contains("store size: ");
        }
        pods.all().forEach(pods::awaitReady);
    }

    /** state-machine-bugs.md. */
    @ParameterizedTest
    @EnumSource(names = "STORE", mode = EnumSource.Mode.EXCLUDE)
    @Execution(CONCURRENT)
    void aCommandThatHangsIsReported(Shape shape) throws Exception {
        found(shape);
        int sender = pods.farthestFrom(0);
        String holder = pods.id(pods.holders(0).get(0));
        Pods.repeat(() -> {
            assertThat(catchThrowable(() -> pods.pod(sender).parts().get(0).write(Highest.HANGS)))
                    .isNotNull();
            assertThat(pods.cluster("status")).isEqualTo(1);
            assertThat(pods.output()).contains("its state machine hangs");
        });
        pods.awaitStatus(0, "can-stop", holder);
        pods.endHang();
        pods.write(sender);
        pods.awaitStatus(0, "status");
    }

    /** state-machine-bugs.md. */
    @ParameterizedTest
    @EnumSource(names = "STORE", mode = EnumSource.Mode.EXCLUDE)
    @Execution(CONCURRENT)
    void aCommandThatThrowsIsSkippedAndTheSettingIsRemovedAgain(Shape shape) throws Exception {
        found(shape);
        int sender = pods.farthestFrom(0);
        Set<String> skipped = new TreeSet<>();
        Pods.repeat(() -> {
            assertThat(catchThrowable(() -> pods.pod(sender).parts().get(0).write(Highest.THROWS)))
                    .isNotNull();
            assertThat(addAdvice(skipped)).isTrue();
        });
        pods.awaitStatus(1, "status");

        // The command may have been sent twice, and then stops the members at a second entry.
        do {
            pods.skip(List.copyOf(skipped));
            restartAll();
            Pods.repeat(() -> {
                if (!addAdvice(new TreeSet<>(skipped))) {
                    pods.pod(0).parts().get(0).read();
                }
            });
        } while (addAdvice(skipped));
        pods.write(0);
        compact(pods.all());
        pods.skip(List.of());
        restartAll();
        pods.assertNothingLost(2);
        pods.awaitStatus(0, "verify");
    }

    /** Adds the entries that the errors of stopped machines name, and returns whether one is new. */
    private boolean addAdvice(Set<String> skipped) {
        Pattern advice = Pattern.compile("skipEntry set to \"(.*?)\"");
        return skipped.addAll(pods.all().stream()
                .map(pod -> pods.pod(pod).parts().get(0).whyStopped().orElse(""))
                .flatMap(error -> advice.matcher(error).results())
                .map(found -> found.group(1))
                .toList());
    }

    private void restartAll() throws Exception {
        for (int pod : pods.all()) {
            pods.stop(pod);
        }
        for (int pod : pods.all()) {
            pods.start(pod);
        }
    }
}
