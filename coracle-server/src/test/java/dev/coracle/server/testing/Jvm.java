package dev.coracle.server.testing;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Command lines that run a class of the tests in a small JVM of its own. Arguments may be added to them. */
public final class Jvm {
    private Jvm() {}

    public static List<String> command(Class<?> main) {
        return command(System.getProperty("java.class.path"), main);
    }

    public static List<String> command(String classPath, Class<?> main) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m"));
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> option.startsWith("--sun-misc-unsafe"))
                .forEach(command::add);
        command.addAll(List.of("-cp", classPath, main.getName()));
        return command;
    }
}
