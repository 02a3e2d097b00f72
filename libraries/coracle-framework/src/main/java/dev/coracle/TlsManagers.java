package dev.coracle;

import dev.coracle.internal.foundation.world.SystemClockSource;
import dev.coracle.internal.management.tls.ReloadableCredentials;
import dev.coracle.transport.tcp.TlsCredentials;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Mutual TLS credentials based on key and trust managers that the application provides and can replace, such as those
 * of a Spring SSL bundle. New managers take effect without a restart, like the reloaded files of {@link TlsFiles}. This
 * class is thread-safe.
 *
 * <pre>{@code
 * TlsManagers tls = TlsManagers.of(keys, trust);
 * builder.tls(tls.server(), tls.channel());
 * tls.update(renewedKeys, trust);
 * }</pre>
 */
public final class TlsManagers {
    private final ReloadableCredentials credentials;

    private TlsManagers(ReloadableCredentials credentials) {
        this.credentials = credentials;
    }

    /**
     * Creates TLS credentials from the first {@link X509ExtendedKeyManager} and the first
     * {@link X509ExtendedTrustManager} in the given arrays.
     *
     * @throws IllegalArgumentException if either manager is missing
     */
    public static TlsManagers of(KeyManager[] keys, TrustManager[] trust) {
        return new TlsManagers(new ReloadableCredentials(
                first("keys", keys, X509ExtendedKeyManager.class),
                first("trust", trust, X509ExtendedTrustManager.class),
                new SystemClockSource()));
    }

    /**
     * Replaces the key and trust managers, for example after a certificate has been renewed.
     *
     * @throws IllegalArgumentException if either manager is missing, in which case nothing is replaced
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

    /** Returns the credentials for incoming connections. */
    public TlsCredentials server() {
        return credentials.current(false);
    }

    /** Returns the credentials for outgoing connections. */
    public TlsCredentials channel() {
        return credentials.current(false);
    }
}
