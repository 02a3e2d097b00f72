package dev.coracle.commands;

import dev.coracle.HostClient;
import dev.coracle.RaftClient;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options by which {@link ClusterCommand} reaches a cluster, as a mixin for commands that talk to its state machine. */
public final class RaftClientOptions {
    @Option(
            names = "--at",
            paramLabel = "HOST:PORT",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            required = true,
            description = "Members of the cluster, by their Raft addresses. One that answers names the others.")
    private List<String> addresses = List.of();

    @Option(
            names = "--cluster-name",
            paramLabel = "NAME",
            description = "Talks only to a running cluster of this name (default: the first that answers).")
    private @Nullable String clusterName;

    @Mixin
    private TlsOptions tls;

    /** Made by picocli. */
    public RaftClientOptions() {}

    /**
     * Reads the files of TLS, and returns what sets up a client.
     *
     * @throws IllegalArgumentException if an option is missing that another one needs
     */
    public Consumer<RaftClient.Builder<?, ?>> settings() throws IOException {
        ChannelCredentials credentials = tls.credentials();
        return client -> {
            client.addresses(addresses).tls(credentials);
            if (clusterName != null) {
                client.clusterName(clusterName);
            }
        };
    }

    /** The same for a client of hosts. */
    public HostClient.Builder hosts() throws IOException {
        HostClient.Builder client = HostClient.builder().addresses(addresses).tls(tls.credentials());
        return clusterName == null ? client : client.clusterName(clusterName);
    }
}
