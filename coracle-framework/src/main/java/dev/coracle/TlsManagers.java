package dev.coracle;

import dev.coracle.internal.tls.Credentials;
import dev.coracle.internal.world.RealClock;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Mutual TLS with key and trust managers that the application loads and replaces, such as those of a Spring SSL bundle.
 * Replacements take effect as described for {@link TlsFiles}. Thread-safe.
 *
 * <pre>{@code
 * TlsManagers tls = TlsManagers.of(keys, trust);
 * builder.tls(tls.server(), tls.channel());
 * tls.update(renewedKeys, trust);
 * }</pre>
 */
public final class TlsManagers {
    private final Credentials credentials;

    private TlsManagers(Credentials credentials) {
        this.credentials = credentials;
    }

    /**
     * Uses the first {@link X509ExtendedKeyManager} and the first {@link X509ExtendedTrustManager}.
     *
     * @throws IllegalArgumentException if one of them is missing
     */
    public static TlsManagers of(KeyManager[] keys, TrustManager[] trust) {
        return new TlsManagers(new Credentials(
                first("keys", keys, X509ExtendedKeyManager.class),
                first("trust", trust, X509ExtendedTrustManager.class),
                new RealClock()));
    }

    /**
     * Replaces the managers.
     *
     * @throws IllegalArgumentException as {@link #of} does; nothing is replaced then
     */
    public void update(KeyManager[] keys, TrustManager[] trust) {
        X509ExtendedKeyManager newKeys = first("keys", keys, X509ExtendedKeyManager.class);
        credentials.offer(first("trust", trust, X509ExtendedTrustManager.class));
        credentials.offer(newKeys);
        credentials.reloaded(List.of());
    }

    private static <T> T first(String field, Object[] managers, Class<T> type) {
        return Stream.of(managers)
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(field + ": " + Arrays.toString(managers)
                        + " must contain an " + type.getSimpleName() + ", as the JDK's factories create it"));
    }

    /** For the connections that others open. */
    public ServerCredentials server() {
        return credentials.server();
    }

    /** For the connections that this side opens. */
    public ChannelCredentials channel() {
        return credentials.channel(false);
    }
}
