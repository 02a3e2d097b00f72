package dev.coracle.etcd;

import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A {@link MemberMain} in a process of its own. It has a small heap, and exits if that ends. */
record MemberProcess(String address, Process process) {
    static final int HEAP_MIB = 128;

    /** Starts the members of a cluster. They may not listen yet. */
    static List<MemberProcess> start(Path folder, int count) throws IOException {
        List<String> peers =
                Stream.generate(MemberProcess::newAddress).limit(count).toList();
        List<MemberProcess> members = new ArrayList<>();
        for (String peer : peers) {
            String address = newAddress();
            // Other collectors report less than the whole heap.
            List<String> command = Jvm.with("-Xmx" + HEAP_MIB + "m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError")
                    .command(
                            MemberMain.class,
                            folder.resolve("m" + members.size()).toString(),
                            "http://" + address,
                            peer);
            command.addAll(peers);
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(
                            folder.resolve("m" + members.size() + ".log").toFile())
                    .start();
            members.add(new MemberProcess(address, process));
        }
        return members;
    }

    private static String newAddress() {
        return Ports.address();
    }

    /** A client, once the member listens and its store has started. */
    RawClient connect() throws Exception {
        RawClient client = new RawClient(address).waitingForConnection();
        Await.until(() -> client.failure(RawClient.RANGE, 1, "k").startsWith("OK"));
        return client;
    }

    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }
}
