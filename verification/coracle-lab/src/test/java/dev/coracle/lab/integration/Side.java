package dev.coracle.lab.integration;

import dev.coracle.ClusterClient;
import dev.coracle.testsupport.Await;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** One version of Coracle in a mixed cluster. It performs orders, in this process or in one that runs a release. */
interface Side {
    /** Tells an answer from the lines of a log. */
    String ANSWER = "answer: ";

    /** Performs a verb with its arguments. */
    String perform(String... order) throws Exception;

    /** The side in a process whose main method calls {@link #serve}. */
    static Side in(Process release) {
        return order -> {
            release.outputWriter().append(String.join("\t", order)).append('\n').flush();
            for (String line; (line = release.inputReader().readLine()) != null; ) {
                if (line.startsWith(ANSWER)) {
                    return line.substring(ANSWER.length());
                }
                System.out.println("release: " + line);
            }
            throw new AssertionError("the release failed at " + List.of(order) + "; its output says why");
        };
    }

    /** Ends the rollback window of a cluster whose members have just been upgraded. */
    static void requireLevel11(String address) throws Exception {
        try (ClusterClient client = ClusterClient.open(List.of(address))) {
            Await.until(
                    "the raise",
                    () -> client.require(11, 0)
                            .handle((done, failure) -> failure == null)
                            .join());
        }
    }

    /** Answers each line of input, an order whose words are separated by tabs, and then ends the process. */
    default void serve() {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                System.out.println(ANSWER + perform(line.split("\t", -1)));
            }
        } catch (Exception | AssertionError e) {
            e.printStackTrace(System.out);
            System.exit(1);
        }
        System.exit(0);
    }
}
