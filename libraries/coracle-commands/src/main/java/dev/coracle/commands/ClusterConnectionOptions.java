package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.HostClient;
import dev.coracle.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command-line options for connecting to a running cluster, with helpers that open clients and wait for responses.
 */
final class ClusterConnectionOptions {
    /** An operation that uses a connected client and returns an exit status. */
    interface Task {
        int run(ClusterClient cluster) throws IOException;
    }

    @Option(
            names = "--at",
            paramLabel = "HOST:PORT",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            required = true,
            description = "The Raft addresses of members. One reachable member is enough.")
    private List<String> addresses = List.of();

    @Mixin
    private ClientOptions client;

    /** Opens a client, runs the task with it and returns the task's exit status. */
    int run(Task task) throws IOException {
        try (ClusterClient cluster = client.open(addresses)) {
            return task.run(cluster);
        } catch (IllegalArgumentException e) {
            throw namingTheOption(e);
        }
    }

    /** Opens an additional client with the given request timeout. */
    ClusterClient open(Duration requestTimeout) throws IOException {
        return client.builder(addresses).requestTimeout(requestTimeout).open();
    }

    HostClient openHosts() throws IOException {
        return openHosts(Duration.ofSeconds(5));
    }

    HostClient openHosts(Duration requestTimeout) throws IOException {
        try {
            return client.hostBuilder(addresses).requestTimeout(requestTimeout).open();
        } catch (IllegalArgumentException e) {
            throw namingTheOption(e);
        }
    }

    private static IllegalArgumentException namingTheOption(IllegalArgumentException e) {
        return new IllegalArgumentException(
                String.valueOf(e.getMessage()).replaceFirst("^address(es)?: ", "--at: "), e);
    }

    /**
     * Returns whether the cluster consists of multi-group hosts rather than standalone members. The client must already
     * have received a response from it.
     */
    static boolean areHosts(ClusterClient cluster) {
        return cluster.kind().map(ClusterKind::toString).orElse("").equals("host");
    }

    /**
     * Fails the command unless the cluster consists of multi-group hosts.
     *
     * @param what the subcommand or option that requires hosts, for the error message
     */
    static void requireHosts(ClusterClient cluster, String what) {
        await(cluster.members());
        if (!areHosts(cluster)) {
            throw new CommandFailedException(what + " is for hosts with many groups, and these are single members");
        }
    }

    /** Waits for a future and returns its result. A failure is rethrown as a {@link CommandFailedException}. */
    static <T extends @Nullable Object> T await(CompletableFuture<T> answer) {
        try {
            return answer.join();
        } catch (CompletionException e) {
            throw new CommandFailedException(e.getCause() == null ? e : e.getCause());
        }
    }

    /** Returns the member with the given ID, or fails the command if there is none. */
    static Member member(ClusterClient cluster, long id) {
        return member(await(cluster.members()), id);
    }

    static Member member(List<Member> members, long id) {
        return members.stream()
                .filter(member -> member.id() == id)
                .findFirst()
                .orElseThrow(() -> new CommandFailedException(
                        ClusterStatusFormatter.name(id) + " is not in the cluster; members are "
                                + members.stream()
                                        .map(member -> Long.toUnsignedString(member.id()))
                                        .toList()));
    }
}
