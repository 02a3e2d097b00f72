package dev.coracle.cli.manual;

import dev.coracle.examples.ChildJvmCommandBuilder;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The processes of a page's program, which work in one folder. */
final class Program implements AutoCloseable {
    private final Path folder;
    private final String mainClass;
    private final List<Run> runs = new ArrayList<>();

    record Run(Process process, String argument, Path output) {
        /** What the program has printed, without the lines of the log, which begin with their time. */
        List<String> lines() throws IOException {
            String text = Files.readString(output);
            return text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .filter(line -> !line.matches("\\d\\d:\\d\\d:.*"))
                    .toList();
        }

        void kill() {
            process.destroyForcibly().onExit().join();
        }
    }

    Program(Page page, String name, Path folder) throws IOException {
        this.folder = folder;
        mainClass = Examples.packageOf(page) + "." + name;
        Examples.compile(List.of(page), folder);
    }

    Run start(String argument) throws IOException {
        Jvm jvm = Jvm.small();
        return start(jvm.options(), jvm.classPath(), argument);
    }

    /** Starts a process that has only the given libraries. */
    Run startWith(String libraries, String argument) throws IOException {
        return start(Jvm.small().classesFirst(libraries).options(), libraries, argument);
    }

    private Run start(List<String> options, String libraries, String argument) throws IOException {
        List<String> command =
                ChildJvmCommandBuilder.command(options, libraries + File.pathSeparator + folder, mainClass);
        command.add(argument);
        Path output = folder.resolve(runs.size() + ".out");
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectOutput(output.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        Run run = new Run(process, argument, output);
        runs.add(run);
        return run;
    }

    /** Waits for a living process whose lines satisfy {@code condition}. */
    Run await(String what, Predicate<List<String>> condition) throws IOException {
        return await(living(), what, condition);
    }

    Run await(List<Run> among, String what, Predicate<List<String>> condition) throws IOException {
        List<Run> matching = new ArrayList<>();
        try {
            Await.until(what, () -> {
                for (Run run : among) {
                    if (condition.test(run.lines())) {
                        matching.add(run);
                    }
                }
                return !matching.isEmpty();
            });
            return matching.get(0);
        } catch (AssertionError e) {
            StringBuilder printed = new StringBuilder();
            for (Run run : runs) {
                printed.append("\n--- process ").append(run.argument()).append('\n');
                printed.append(Files.readString(run.output()));
            }
            throw new AssertionError("no process printed\n" + what + printed, e);
        }
    }

    List<Run> living() {
        return runs.stream().filter(run -> run.process().isAlive()).toList();
    }

    @Override
    public void close() {
        runs.forEach(Run::kill);
    }
}
