package dev.coracle.store;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/** A member in a process of its own, which exits at its first {@link OutOfMemoryError}. */
record MemberProcess(Process process, String address) implements AutoCloseable {
    static final String LISTENS = "listens on ";

    /** Runs a member in a directory, and a learner if it is given an address to join. It ends with its input. */
    public static void main(String[] arguments) throws Exception {
        Store.Builder patient = Store.builder().requestTimeout(Duration.ofSeconds(60));
        try (Store store = patient.start(member -> {
            member.raftAddress("127.0.0.1:0").dataDirectory(Path.of(arguments[0]));
            if (arguments.length > 1) {
                member.join(arguments[1]).learner(true);
            }
        })) {
            System.out.println(LISTENS + store.member().orElseThrow().raftAddress());
            var unused = System.in.read();
        }
    }

    /** Returns when the member has started. The arguments are those of {@link #main}. */
    static MemberProcess start(String options, String... arguments) throws IOException {
        return start(options, MemberProcess.class, arguments);
    }

    /** Starts the given main class in a new process, and returns when it has printed its address. */
    static MemberProcess start(String options, Class<?> main, String... arguments) throws IOException {
        Process process = JavaProcess.start(options + " -XX:+ExitOnOutOfMemoryError", main, arguments);
        BufferedReader out = process.inputReader(StandardCharsets.UTF_8);
        for (String line = out.readLine(); line != null; line = out.readLine()) {
            if (line.startsWith(LISTENS)) {
                Thread rest = new Thread(() -> out.lines().forEach(System.out::println));
                rest.setDaemon(true);
                rest.start();
                return new MemberProcess(process, line.substring(LISTENS.length()));
            }
            System.out.println(line);
        }
        throw new AssertionError("the member has not started");
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }
}
