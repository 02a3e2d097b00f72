package dev.coracle.spring;

import dev.coracle.HostClient;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftHostBuilder;
import dev.coracle.TlsFiles;
import dev.coracle.TlsManagers;
import dev.coracle.transport.tcp.TlsCredentials;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.util.ClassUtils;

/** Configures mutual TLS from the shared TLS file or a Spring SSL bundle, if the properties name one. */
final class SslBundleConfigurer {
    private SslBundleConfigurer() {}

    static void secure(
            RaftBuilder<?, ?, ?> member,
            ConfigurableRaftGroup group,
            RaftProperties properties,
            Supplier<SslBundles> bundles) {
        configure(group, properties, bundles, member::tls);
    }

    static void secure(RaftHostBuilder host, RaftProperties properties, Supplier<SslBundles> bundles) {
        configure(ConfigurableRaftGroup.APPLICATION, properties, bundles, host::tls);
    }

    static void secure(HostClient.Builder client, RaftProperties properties, Supplier<SslBundles> bundles) {
        configure(ConfigurableRaftGroup.APPLICATION, properties, bundles, (server, channel) -> client.tls(channel));
    }

    static void secure(
            RaftClient.Builder<?, ?> client,
            ConfigurableRaftGroup group,
            RaftProperties properties,
            Supplier<SslBundles> bundles) {
        configure(group, properties, bundles, (server, channel) -> client.tls(channel));
    }

    private static void configure(
            ConfigurableRaftGroup group,
            RaftProperties properties,
            Supplier<SslBundles> bundles,
            BiConsumer<TlsCredentials, TlsCredentials> target) {
        Path file = properties.tlsFile();
        String bundle = properties.sslBundle();
        if (file != null && bundle != null) {
            throw new IllegalArgumentException(group.nameOf("tlsFile") + ": " + file + " cannot be combined with "
                    + group.nameOf(RaftProperties.Ssl.BUNDLE) + "; remove one of them");
        } else if (file != null) {
            try {
                TlsFiles tls = TlsFiles.shared(file);
                target.accept(tls.server(), tls.channel());
            } catch (IllegalArgumentException e) {
                throw group.renamed(e);
            }
        } else if (bundle != null) {
            TlsManagers tls = of(group, bundle, bundles.get());
            target.accept(tls.server(), tls.channel());
        }
    }

    /**
     * Returns key and trust managers for an SSL bundle, which are updated when the bundle is reloaded.
     *
     * @throws IllegalArgumentException if the bundle lacks a key store or a trust store. A trust store is required
     *     because the JVM's default would accept any certificate from a public authority
     */
    private static TlsManagers of(ConfigurableRaftGroup group, String name, SslBundles bundles) {
        SslManagerBundle first = managers(group, name, bundles.getBundle(name));
        TlsManagers tls = TlsManagers.of(first.getKeyManagers(), first.getTrustManagers());
        // Bundles can be reloaded only from Spring Boot 3.2 on.
        if (ClassUtils.hasMethod(SslBundles.class, "addBundleUpdateHandler", String.class, Consumer.class)) {
            bundles.addBundleUpdateHandler(name, bundle -> {
                try {
                    SslManagerBundle next = managers(group, name, bundle);
                    tls.update(next.getKeyManagers(), next.getTrustManagers());
                } catch (IllegalArgumentException | IllegalStateException e) {
                    // Log the error instead of throwing, because an exception would prevent other users of this SSL
                    // bundle from receiving the update.
                    LoggerFactory.getLogger(SslBundleConfigurer.class)
                            .warn(
                                    "the update of SSL bundle {} is ignored; the previous certificates stay in use: {}",
                                    name,
                                    e.getMessage());
                }
            });
        }
        return tls;
    }

    private static SslManagerBundle managers(ConfigurableRaftGroup group, String name, SslBundle bundle) {
        if (bundle.getStores().getKeyStore() == null || bundle.getStores().getTrustStore() == null) {
            throw new IllegalArgumentException(group.nameOf(RaftProperties.Ssl.BUNDLE) + ": " + name
                    + " must have a key store, with the certificate"
                    + " of this application, and a trust store, with the authority that signs those of all members");
        }
        return bundle.getManagers();
    }
}
