package dev.coracle.testsupport.mutants;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Remembers where each planted bug (mutant) was last detected, so that a mutation test can try that place first. An
 * entry is only a hint: the test must still observe the failure, and otherwise does a full search.
 *
 * <p>The file has one line per bug: its name, {@code " = "}, and the place. With {@code -Dcoracle.finds.write}, the
 * mutation tests update the file.
 */
public final class MutantDetectionHints {
    private static final String SEPARATOR = " = ";

    private final Path file;
    private final Map<String, String> places = new TreeMap<>();

    /** Loads the file {@code src/test/resources/known-finds.txt} of the given module. */
    public MutantDetectionHints(String module) {
        file = MutatingClassLoader.folderOf("coracle-" + module).resolve("src/test/resources/known-finds.txt");
        try {
            for (String line : Files.readAllLines(file)) {
                String[] parts = line.split(SEPARATOR, 2);
                places.put(parts[0], parts[1]);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns where the bug was last found. */
    public synchronized Optional<String> placeOf(Mutant bug) {
        return Optional.ofNullable(places.get(bug.name()));
    }

    /**
     * Records where a bug was detected. If the place differs from the known one, this method updates the file when the
     * system property {@code coracle.finds.write} is true. Without that property, it only prints the new place.
     */
    public synchronized void found(Mutant bug, String place) throws IOException {
        if (place.equals(places.put(bug.name(), place))) {
            return;
        }
        if (Boolean.getBoolean("coracle.finds.write")) {
            Files.write(
                    file,
                    places.entrySet().stream()
                            .map(entry -> entry.getKey() + SEPARATOR + entry.getValue())
                            .toList());
        } else {
            System.out.println("-Dcoracle.finds.write would remember: " + bug.name() + SEPARATOR + place);
        }
    }
}
