package dev.coracle.commands.internal;

import dev.coracle.HostClient;
import dev.coracle.RaftClient;
import dev.coracle.commands.ClusterCommand;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the connection options of {@link ClusterCommand}: addresses, cluster name and TLS files. Use it
 * in an application's own commands that connect to the cluster.
 */
public final class RaftClientOptions {
    @Option(
            names = "--at",
            paramLabel = "HOST:PORT",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            required = true,
            description = "The Raft addresses of members. One reachable member is enough.")
    private List<String> addresses = List.of();

    @Option(
            names = "--cluster-name",
            paramLabel = "NAME",
            description = "The expected cluster name. A cluster with another name is refused.")
    private @Nullable String clusterName;

    @Mixin
    private TlsOptions tls;

    /** Creates the options. Picocli calls this constructor. */
    public RaftClientOptions() {}

    /**
     * Reads the TLS files and returns a function that applies these options to a client builder.
     *
     * @throws IOException if a TLS file cannot be loaded
     * @throws IllegalArgumentException if an option requires another one that is missing, or names a file that is
     *     missing or unreadable
     */
    public Consumer<RaftClient.Builder<?, ?>> settings() throws IOException {
        TlsCredentials credentials = tls.credentials();
        return client -> {
            client.addresses(addresses);
            if (credentials != null) {
                client.tls(credentials);
            }
            if (clusterName != null) {
                client.clusterName(clusterName);
            }
        };
    }

    /**
     * Reads the TLS files and returns a builder for a {@link HostClient} with these options applied.
     *
     * @throws IOException if a TLS file cannot be loaded
     * @throws IllegalArgumentException if an option requires another one that is missing, or names a file that is
     *     missing or unreadable
     */
    public HostClient.Builder hosts() throws IOException {
        HostClient.Builder client = HostClient.builder().addresses(addresses);
        tls.applyTo(client::tls);
        return clusterName == null ? client : client.clusterName(clusterName);
    }
}
