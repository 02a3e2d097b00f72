package dev.coracle.spring;

import dev.coracle.TlsManagers;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.util.ClassUtils;

/** Mutual TLS with the certificates of an SSL bundle. */
final class Tls {
    private Tls() {}

    /**
     * The managers of a bundle, which follow its updates.
     *
     * @throws IllegalArgumentException if the bundle lacks a part. Without a trust store of its own it would let in everybody
     *     with a certificate of one of the authorities that the JVM trusts.
     */
    static TlsManagers of(String name, SslBundles bundles) {
        SslManagerBundle first = managers(name, bundles.getBundle(name));
        TlsManagers tls = TlsManagers.of(first.getKeyManagers(), first.getTrustManagers());
        // Bundles never change before Spring Boot 3.2.
        if (ClassUtils.hasMethod(SslBundles.class, "addBundleUpdateHandler", String.class, Consumer.class)) {
            bundles.addBundleUpdateHandler(name, bundle -> {
                try {
                    SslManagerBundle next = managers(name, bundle);
                    tls.update(next.getKeyManagers(), next.getTrustManagers());
                } catch (IllegalArgumentException | IllegalStateException e) {
                    // Throwing would keep the update from the bundle's other users.
                    LoggerFactory.getLogger(Tls.class)
                            .warn(
                                    "the update of SSL bundle {} is ignored; the previous certificates stay in use: {}",
                                    name,
                                    e.getMessage());
                }
            });
        }
        return tls;
    }

    private static SslManagerBundle managers(String name, SslBundle bundle) {
        if (bundle.getStores().getKeyStore() == null || bundle.getStores().getTrustStore() == null) {
            throw new IllegalArgumentException(
                    "coracle.ssl.bundle: " + name + " must have a key store, with the certificate"
                            + " of this application, and a trust store, with the authority that signs those of all members");
        }
        return bundle.getManagers();
    }
}
