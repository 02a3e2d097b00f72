package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.testkit.history.CheckResult;
import dev.coracle.testkit.history.HistoryPicture;
import dev.coracle.testkit.history.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Converts the result of a history check into a line of the torture report. */
final class LinearizabilityResultFormatter {
    private LinearizabilityResultFormatter() {}

    /**
     * Converts a history check's result into a report entry. If the history is invalid, prints the offending part and
     * draws it in the file {@code picture}.
     */
    static Check judge(String what, CheckResult<?, ?> result, Path picture, Consumer<String> out) throws IOException {
        String found = result.toString();
        if (result.wrongPart().isPresent()) {
            out.accept("");
            out.accept(found);
            Files.writeString(picture, HistoryPicture.html(result.wrongPart().orElseThrow()));
            found = "not linearizable; drawn in " + picture;
        }
        return new Check(what, result.verdict() == Verdict.LINEARIZABLE, found);
    }
}
