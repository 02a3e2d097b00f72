package dev.coracle.internal.tls;

import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Exposes the certificate chain and the trusted authorities inside gRPC's server or channel credentials. A list is
 * empty if the credentials do not reveal it.
 */
final class GrpcCredentialsInspector {
    private static final GrpcCredentialsInspector NONE = new GrpcCredentialsInspector(false, null, null, null, null);

    private final Supplier<List<X509Certificate>> chain;
    private final Supplier<List<X509Certificate>> authorities;
    private final @Nullable ReloadableCredentials reloadable;

    private GrpcCredentialsInspector(
            boolean server,
            @Nullable List<KeyManager> keys,
            byte @Nullable [] chainPem,
            @Nullable List<TrustManager> trust,
            byte @Nullable [] authoritiesPem) {
        chain = first(keys) instanceof X509ExtendedKeyManager manager
                ? () -> CertificateChains.presentedBy(manager, server)
                : fixed(chainPem);
        authorities =
                first(trust) instanceof X509TrustManager manager ? () -> acceptedBy(manager) : fixed(authoritiesPem);
        reloadable = first(trust) instanceof ReloadingTrustManager manager ? manager.credentials : null;
    }

    static GrpcCredentialsInspector of(@Nullable ServerCredentials credentials) {
        return credentials instanceof TlsServerCredentials tls
                ? new GrpcCredentialsInspector(
                        true,
                        tls.getKeyManagers(),
                        tls.getCertificateChain(),
                        tls.getTrustManagers(),
                        tls.getRootCertificates())
                : NONE;
    }

    static GrpcCredentialsInspector of(@Nullable ChannelCredentials credentials) {
        return credentials instanceof TlsChannelCredentials tls
                ? new GrpcCredentialsInspector(
                        false,
                        tls.getKeyManagers(),
                        tls.getCertificateChain(),
                        tls.getTrustManagers(),
                        tls.getRootCertificates())
                : NONE;
    }

    private static @Nullable Object first(@Nullable List<?> managers) {
        return managers == null || managers.isEmpty() ? null : managers.get(0);
    }

    private static List<X509Certificate> acceptedBy(X509TrustManager manager) {
        try {
            return List.of(manager.getAcceptedIssuers());
        } catch (RuntimeException e) {
            // Custom trust managers often return null from getAcceptedIssuers.
            return List.of();
        }
    }

    private static Supplier<List<X509Certificate>> fixed(byte @Nullable [] pem) {
        try {
            List<X509Certificate> certificates =
                    pem == null ? List.of() : new KeyAndCertificateFile(Path.of("tls"), pem, "").certificates();
            return () -> certificates;
        } catch (IllegalArgumentException e) {
            // Return no certificates. gRPC will fail to parse the same bytes, and will report the error.
            return List::of;
        }
    }

    List<X509Certificate> chain() {
        return chain.get();
    }

    List<X509Certificate> authorities() {
        return authorities.get();
    }

    /**
     * If Coracle built these credentials, returns the object that reloads them. Returns null if the application built
     * them.
     */
    @Nullable
    ReloadableCredentials reloadable() {
        return reloadable;
    }
}
