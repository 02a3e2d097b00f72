package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import dev.coracle.testsupport.mutants.MutantDetectionHints;
import dev.coracle.testsupport.mutants.MutatingClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Plants a bug in a copy of the project, and runs seeds until one finds it: the seed that found it last, then all others
 * in order. Bugs in the store, in checkpoints and in hosts are hunted by their own simulations.
 */
final class HarnessHunt {
    private static final List<Path> FOLDERS = Stream.concat(
                    MutatingClassLoader.mainClasses(
                            "core",
                            "codec",
                            "node",
                            "wal",
                            "transport-tcp",
                            "framework",
                            "sim",
                            "store",
                            "testkit",
                            "scenarios")
                            .stream(),
                    Stream.of(MutatingClassLoader.testClasses("scenarios")))
            .toList();

    private static final MutantDetectionHints KNOWN = new MutantDetectionHints("scenarios");

    private HarnessHunt() {}

    /**
     * How a planted bug was found.
     *
     * @param invariant the invariant that was broken
     * @param seed the seed that broke it, counted from 1
     */
    record Found(String invariant, long seed) {}

    /** Returns a seed that finds a bug, or empty if none of the first {@code seeds} does. */
    static Optional<Found> after(Mutant mutant, int seeds) throws Exception {
        return hunt(mutant, seeds, any -> true);
    }

    /** Returns a seed in which a bug breaks the invariant that its rule names. Other seeds may break other ones. */
    static Optional<Found> byItsRule(Mutant mutant, int seeds) throws Exception {
        return hunt(mutant, seeds, mutant.rule()::equals);
    }

    private static Optional<Found> hunt(Mutant mutant, int seeds, Predicate<String> counts) throws Exception {
        List<Long> known = KNOWN.placeOf(mutant).stream().map(Long::valueOf).toList();
        LongStream others = LongStream.rangeClosed(1, seeds).filter(seed -> !known.contains(seed));
        Optional<Found> found = search(
                sourcesWith(mutant),
                LongStream.concat(known.stream().mapToLong(Long::longValue), others),
                counts,
                simulationFor(mutant));
        if (found.isPresent()) {
            KNOWN.found(mutant, Long.toString(found.get().seed()));
        }
        return found;
    }

    /** Returns a copy of the project that has the bug. */
    static MutatingClassLoader plant(Mutant mutant) {
        return new MutatingClassLoader(FOLDERS, MutatingClassLoader.compile(FOLDERS, sourcesWith(mutant)));
    }

    private static Map<String, String> sourcesWith(Mutant mutant) {
        return Map.of(mutant.file(), mutant.plantIn(MutatingClassLoader.source(mutant.file())));
    }

    /** Recompiles these files without a bug, and returns the first seed that fails nevertheless. */
    static Optional<Found> withoutABug(Set<String> files, int seeds) throws Exception {
        Map<String, String> sources = new TreeMap<>();
        for (String file : files) {
            sources.put(file, MutatingClassLoader.source(file));
        }
        return search(
                sources,
                LongStream.rangeClosed(1, seeds),
                any -> true,
                simulationFor(sources.keySet().iterator().next()));
    }

    private static Optional<Found> search(
            Map<String, String> sources, LongStream seeds, Predicate<String> counts, String kind) throws Exception {

        Map<String, byte[]> changed = MutatingClassLoader.compile(FOLDERS, sources);
        try (MutatingClassLoader copy = new MutatingClassLoader(FOLDERS, changed)) {
            for (var each = seeds.iterator(); each.hasNext(); ) {
                long seed = each.nextLong();
                String invariant = String.valueOf(copy.call("scenarios.mutants.SeedWorld", "run", seed, kind));
                if (!invariant.isEmpty() && counts.test(invariant)) {
                    requireLoaded(copy, sources.keySet());
                    return Optional.of(new Found(invariant, seed));
                }
            }
            requireLoaded(copy, sources.keySet());
            return Optional.empty();
        }
    }

    private static String simulationFor(Mutant mutant) {
        if (LostMemberBugs.ALL.contains(mutant)) {
            return "removal";
        }
        if (LeadershipBugs.ALL.contains(mutant)) {
            return "leadership";
        }
        if (ConsistencyBugs.ALL.contains(mutant)) {
            return "consistency";
        }
        if (CleanRestartBugs.ALL.contains(mutant)) {
            return "restarts";
        }
        if (FileStateBugs.ALL.contains(mutant)) {
            return FileStateBugs.ON_DISK.contains(mutant) ? "imports" : "files";
        }
        if (ChangedRuleBugs.ALL.contains(mutant)) {
            return "rules";
        }
        if (NewCommandBugs.ALL.contains(mutant)) {
            return "commands";
        }
        if (LeaderProposalBugs.ALL.contains(mutant)) {
            return "proposals";
        }
        if (LevelBugs.RAISE.contains(mutant)) {
            return "level";
        }
        if (LevelBugs.DELETION.contains(mutant)) {
            return "deletion";
        }
        if (LevelBugs.LATE_DELETION.contains(mutant)) {
            return "late-deletion";
        }
        if (LevelBugs.LOST_RECEIPT.contains(mutant)) {
            return "lost-receipt";
        }
        if (BankBugs.ALL.contains(mutant)) {
            return "bank";
        }
        if (PlacementBugs.ALL.contains(mutant)) {
            return "placement";
        }
        return EffectBugs.ALL.contains(mutant)
                ? "effects"
                : HostBugs.ALL.contains(mutant) ? "hosts" : simulationFor(mutant.file());
    }

    private static String simulationFor(String file) {
        if (PodBugs.ALL.stream().anyMatch(bug -> bug.file().equals(file))) {
            return "pods";
        }
        return file.startsWith("store/") ? "store" : file.contains("/checkpoint/") ? "disk" : "plain";
    }

    /**
     * Fails unless the runs have loaded the recompiled classes. Otherwise their result says nothing about those
     * classes.
     */
    private static void requireLoaded(MutatingClassLoader copy, Set<String> files) {
        for (String file : files) {
            if (!copy.hasLoadedChanged(MutatingClassLoader.className(file))) {
                throw new AssertionError("no seed loaded " + file);
            }
        }
    }
}
