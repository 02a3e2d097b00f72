package dev.coracle.internal.management.tls;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.node.Clock;
import dev.coracle.transport.tcp.TlsCredentials;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A private key with its certificate, and the trusted certificate authorities. Both can be replaced while they are in
 * use. Thread-safe.
 */
public final class ReloadableCredentials {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final Clock clock;
    private X509ExtendedKeyManager keys;

    /**
     * The most recently loaded keys. They may not be in use: if their certificate is expired or not yet valid, the
     * previous keys are used for as long as the previous certificate is valid.
     */
    private X509ExtendedKeyManager offeredKeys;

    private volatile X509ExtendedTrustManager trust;
    private final AtomicLong withdrawals = new AtomicLong();
    private final AtomicLong signerChanges = new AtomicLong();
    private boolean trustRefused;
    private List<String> readErrors = List.of();
    private List<String> logged = List.of();

    /**
     * A hook that runs before each use of the credentials. It runs without this object's lock, and may supply new keys
     * and authorities.
     */
    private volatile Runnable beforeUse = () -> {};

    public ReloadableCredentials(X509ExtendedKeyManager keys, X509ExtendedTrustManager trust, Clock clock) {
        this.keys = keys;
        this.trust = trust;
        this.clock = clock;
        offeredKeys = keys;
    }

    /** Returns the object that reloads the given credentials, or null if there is none. */
    static @Nullable ReloadableCredentials behind(@Nullable TlsCredentials credentials) {
        return credentials != null && credentials.trustManager() instanceof ReloadingTrustManager manager
                ? manager.credentials
                : null;
    }

    /** Returns whether the credentials were loaded from a shared TLS file. */
    public static boolean isShared(@Nullable TlsCredentials credentials) {
        return sharedFile(credentials) != null;
    }

    static @Nullable Path sharedFile(@Nullable TlsCredentials credentials) {
        ReloadableCredentials source = behind(credentials);
        return source != null && source.trust instanceof PinnedTrustManager pinned ? pinned.file : null;
    }

    boolean isShared() {
        return trust instanceof PinnedTrustManager;
    }

    void beforeUse(Runnable action) {
        beforeUse = action;
    }

    /**
     * Returns credentials that always use the current keys and authorities. If {@code roles} is true, they reject a peer
     * whose certificate was issued by a member's or client's certificate instead of by an authority.
     */
    public TlsCredentials current(boolean roles) {
        return new TlsCredentials(new ReloadingKeyManager(this::useKeys), new ReloadingTrustManager(this, roles));
    }

    /**
     * Supplies new keys. They replace the current keys as soon as the new certificate is valid, or the current
     * certificate has become invalid.
     */
    public synchronized void offer(X509ExtendedKeyManager newKeys) {
        offeredKeys = newKeys;
        keys();
    }

    /**
     * Replaces the trusted authorities with new ones. The new authorities are ignored if all of them have expired while
     * a current one is still valid.
     */
    public synchronized void offer(X509ExtendedTrustManager newTrust) {
        List<X509Certificate> before = authorities();
        List<X509Certificate> after = List.of(newTrust.getAcceptedIssuers());
        trustRefused = allExpired(after) && !allExpired(before);
        if (!trustRefused) {
            trust = newTrust;
            if (!after.containsAll(before)) {
                withdrawals.incrementAndGet();
            }
        }
    }

    private boolean allExpired(List<X509Certificate> certificates) {
        return certificates.stream().map(CertificateChains::end).allMatch(now()::isAfter);
    }

    private X509ExtendedKeyManager useKeys() {
        beforeUse.run();
        return keys();
    }

    synchronized X509ExtendedKeyManager keys() {
        if (!keys.equals(offeredKeys)
                && (invalidDates(offeredKeys).isEmpty() || invalidDates(keys).isPresent())) {
            if (!signers(keys).equals(signers(offeredKeys))) {
                signerChanges.incrementAndGet();
            }
            keys = offeredKeys;
        }
        return keys;
    }

    /**
     * Returns the issuer certificates in the chain above a key manager's own certificate. If no issuer is known,
     * returns a list with just the key manager's certificate.
     */
    private List<X509Certificate> signers(X509ExtendedKeyManager manager) {
        List<X509Certificate> path =
                CertificateChains.path(CertificateChains.presentedBy(manager, false), authorities());
        return path.size() > 1 ? path.subList(1, path.size()) : path;
    }

    private Optional<String> invalidDates(X509ExtendedKeyManager manager) {
        List<X509Certificate> path =
                CertificateChains.path(CertificateChains.presentedBy(manager, true), authorities());
        // If the chain ends with a trusted certificate authority, do not check that authority's validity dates. The JDK
        // does not check them either.
        boolean signed = path.size() > 1 && authorities().contains(path.get(path.size() - 1));
        return CertificateChains.invalidDates(signed ? path.subList(0, path.size() - 1) : path, now());
    }

    X509ExtendedTrustManager trust() {
        beforeUse.run();
        return trust;
    }

    List<X509Certificate> authorities() {
        return List.of(trust.getAcceptedIssuers());
    }

    long withdrawals() {
        beforeUse.run();
        return withdrawals.get();
    }

    long signerChanges() {
        return signerChanges.get();
    }

    Instant now() {
        return Instant.ofEpochMilli(clock.timeMillis());
    }

    /**
     * Records and logs the outcome of a reload. {@code errors} explains why any keys or authorities could not be
     * loaded.
     */
    public synchronized void reloaded(List<String> errors) {
        readErrors = errors;
        List<String> warnings = warnings();
        if (warnings.isEmpty()) {
            LOG.info("the certificates were reloaded");
        } else if (!warnings.equals(logged)) {
            warnings.forEach(LOG::warn);
        }
        logged = warnings;
    }

    /** Returns the reasons why the newest certificates are not in use, or an empty list if they are. */
    synchronized List<String> warnings() {
        List<String> reasons = new ArrayList<>(readErrors);
        if (!keys().equals(offeredKeys)) {
            invalidDates(offeredKeys).ifPresent(reasons::add);
        }
        if (trustRefused) {
            reasons.add("all new authorities have expired");
        }
        return reasons.stream()
                .map(reason -> "a reload failed, so the previous certificates stay in use: " + reason)
                .toList();
    }
}
