package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.commands.internal.TlsOptions;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options that configure a client's cluster name and TLS. The addresses are a separate option. */
final class ClientOptions {
    @Option(
            names = "--cluster-name",
            paramLabel = "NAME",
            description = "The expected cluster name. A cluster with another name is refused.")
    private @Nullable String clusterName;

    @Mixin
    private TlsOptions tls;

    ClusterClient open(List<String> addresses) throws IOException {
        return builder(addresses).open();
    }

    ClusterClient.Builder builder(List<String> addresses) throws IOException {
        ClusterClient.Builder client = ClusterClient.builder().addresses(addresses);
        tls.applyTo(client::tls);
        if (clusterName != null) {
            client.clusterName(clusterName);
        }
        return client;
    }

    HostClient.Builder hostBuilder(List<String> addresses) throws IOException {
        HostClient.Builder client = HostClient.builder().addresses(addresses);
        tls.applyTo(client::tls);
        if (clusterName != null) {
            client.clusterName(clusterName);
        }
        return client;
    }
}
