package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.util.FileSystemUtils;

/** The pods of an application that embeds a store. They are processes that differ only in variables. */
@Tag("long")
@EnabledOnOs(value = OS.LINUX, disabledReason = "the pods listen on addresses like 127.0.61.1")
class PodsLongTest {
    private static final String PROPERTIES = """
            coracle.store.founders=shop-0.shop:${PORT},shop-1.shop:${PORT},shop-2.shop:${PORT}
            coracle.store.raft-address=${POD_IP}:${PORT}
            coracle.store.advertise-address=${HOSTNAME}.shop:${PORT}
            coracle.store.data-directory=${HOSTNAME}/store
            coracle.store.request-timeout=2s
            spring.main.web-application-type=none
            logging.level.dev.coracle=info
            """;

    @ImportAutoConfiguration(StoreAutoConfiguration.class)
    static class Shop {
        /** Prints the voters, if they have changed, after each byte on the standard input. */
        public static void main(String[] arguments) throws IOException {
            ApplicationContext context = SpringApplication.run(Shop.class);
            Raft<?, ?, ?> store = context.getBean(Store.class).member().orElseThrow();
            String printed = "";
            while (System.in.read() >= 0 && !store.stopped().isDone()) {
                String line = "voters: " + voters(store);
                if (!line.equals(printed)) {
                    System.out.println(line);
                    printed = line;
                }
            }
        }

        private static List<Long> voters(Raft<?, ?, ?> raft) {
            return raft.members().stream()
                    .filter(member -> member.role() != Member.Role.LEARNER)
                    .map(Member::id)
                    .toList();
        }
    }

    @TempDir
    Path folder;

    private final int port = Ports.free();
    private final Map<Integer, Process> pods = new HashMap<>();

    @AfterEach
    void killAll() {
        pods.values().forEach(pod -> pod.destroyForcibly().onExit().join());
    }

    @Test
    void podsStartInAnyOrderReplaceThemselvesAndGrow() throws Exception {
        Files.writeString(folder.resolve("application.properties"), PROPERTIES);
        Files.write(
                folder.resolve("hosts"),
                IntStream.range(0, 5)
                        .mapToObj(pod -> address(pod) + " shop-" + pod + ".shop")
                        .toList());
        start(2);
        awaitOutput(2, "has no data, and it is waiting for shop-0.shop");
        start(1);
        start(0);
        awaitVoters("1, 2, 3");

        pods.get(0).destroyForcibly().waitFor();
        FileSystemUtils.deleteRecursively(folder.resolve("shop-0"));
        start(0);
        awaitVoters("2, 3, \\d+");

        start(4);
        start(3);
        awaitVoters("2, 3(, \\d+){3}");
    }

    private static String address(int pod) {
        return "127.0.61." + (pod + 1);
    }

    private void start(int pod) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx256m",
                "-Djdk.net.hosts.file=hosts",
                "-cp",
                System.getProperty("java.class.path"),
                Shop.class.getName());
        builder.environment().putAll(Map.of("HOSTNAME", "shop-" + pod, "POD_IP", address(pod), "PORT", "" + port));
        builder.directory(folder.toFile()).redirectErrorStream(true).redirectOutput(log(pod).toFile());
        pods.put(pod, builder.start());
    }

    private Path log(int pod) {
        return folder.resolve(pod + ".log");
    }

    private void awaitVoters(String ids) throws Exception {
        for (int pod : pods.keySet()) {
            awaitOutput(pod, "voters: \\[" + ids + "]");
        }
    }

    private void awaitOutput(int pod, String regex) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        PrintWriter prompts = new PrintWriter(pods.get(pod).outputWriter());
        while (!Pattern.compile(regex).matcher(Files.readString(log(pod))).find()) {
            if (pods.get(pod).waitFor(50, TimeUnit.MILLISECONDS) || System.nanoTime() - deadline > 0) {
                assertThat(log(pod)).content().containsPattern(regex);
            }
            prompts.print('\n');
            prompts.flush();
        }
    }
}
