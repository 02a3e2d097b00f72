package dev.coracle.internal.management.tls;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a member's own certificate in the way that its peers would. A problem causes a warning rather than a failure,
 * for two reasons. The peers may trust other authorities than this member does, and a running member recovers as soon
 * as its certificate files are renewed.
 */
public final class MemberCertificateChecker {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final Duration MAX_NOTICE = Duration.ofDays(30);

    // Extended key usages (RFC 5280 §4.2.1.12).
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";

    private final @Nullable TlsCredentials server;
    private final @Nullable TlsCredentials client;

    private final boolean shared;
    private final boolean roles;
    private final Clock clock;

    private volatile List<String> warnings = List.of();
    private volatile @Nullable Instant expiry;
    private Set<String> logged = Set.of();

    /**
     * Creates the checker, and immediately runs the checks that do not need the member's address. If a bad certificate
     * then prevents the member from joining, the reason has already been logged.
     */
    public MemberCertificateChecker(
            @Nullable TlsCredentials server, @Nullable TlsCredentials channel, boolean roles, Clock clock) {
        this.server = server;
        this.roles = roles;
        this.clock = clock;
        client = channel;

        shared = ReloadableCredentials.isShared(server);
        if (server != null) {
            check(0, "");
        }
    }

    /** Checks the certificate now and then periodically, because it may be replaced or expire. */
    public void watch(long id, String address, World.Worker worker) {
        if (server != null) {
            check(id, address);
            worker.schedule(() -> watch(id, address, worker), PERIOD_NANOS);
        }
    }

    public List<String> warnings() {
        return warnings;
    }

    public Optional<Instant> expiry() {
        return Optional.ofNullable(expiry);
    }

    /** Updates the warnings and logs the new ones. {@code address} is empty until the member's address is known. */
    void check(long id, String address) {
        Set<String> found = new LinkedHashSet<>();
        List<X509Certificate> served =
                checkChain(chainOf(server, true), CertificateChains.authoritiesOf(client), found);
        List<X509Certificate> shown =
                checkChain(chainOf(client, false), CertificateChains.authoritiesOf(server), found);
        if (!served.isEmpty()) {
            X509Certificate own = served.get(0);
            checkUsage(own, SERVER_AUTH, "serverAuth", found);
            if (!shared
                    && !address.isEmpty()
                    && !HostNameMatcher.serves(
                            own, HostPort.parse(address, "address").host())) {
                found.add(CertificateChains.describe(own) + " does not name the host of " + address
                        + ", so callers refuse it: add the host to its alternative names "
                        + CertificateRoles.of(own).names());
            }
        }
        if (!shown.isEmpty()) {
            checkUsage(shown.get(0), CLIENT_AUTH, "clientAuth", found);
            Verdict verdict = CertificateRoles.of(shown, () -> CertificateChains.authoritiesOf(server))
                    .maySpeakAs(id, address);
            if (roles && !verdict.isAccepted()) {
                found.add("other members refuse this one, because " + verdict.text());
            }
        }
        log(found, List.of(served, shown));
        ReloadableCredentials reloadable = ReloadableCredentials.behind(server);
        if (reloadable != null) {
            found.addAll(reloadable.warnings());
        }
        expiry = Stream.concat(served.stream(), shown.stream())
                .map(CertificateChains::end)
                .min(Comparator.naturalOrder())
                .orElse(null);
        warnings = List.copyOf(found);
    }

    private static List<X509Certificate> chainOf(@Nullable TlsCredentials credentials, boolean asServer) {
        return credentials == null ? List.of() : CertificateChains.presentedBy(credentials.keyManager(), asServer);
    }

    /**
     * Logs the certificate problems that have not been logged yet.
     *
     * <p>This method also logs a message if the member's own certificate is marked as a certificate authority
     * (CA:TRUE). That message is left out of the member's status warnings, because the flag breaks nothing and any
     * status warning makes {@code cluster status} fail.
     */
    private void log(Set<String> found, List<List<X509Certificate>> paths) {
        Set<String> lines = new LinkedHashSet<>(found);
        for (List<X509Certificate> path : paths) {
            if (path.size() > 1 && path.get(0).getBasicConstraints() >= 0) {
                lines.add(CertificateChains.describe(path.get(0))
                        + " has CA:TRUE, so its key can sign other certificates:"
                        + " issue it again with basicConstraints=critical,CA:FALSE");
            }
        }
        lines.stream().filter(line -> !logged.contains(line)).forEach(LOG::warn);
        logged = lines;
    }

    /**
     * Checks the validity periods and the signers of a certificate chain, and adds any problems to {@code found}.
     * Returns the certification path from the chain's first certificate toward a trusted authority.
     */
    private List<X509Certificate> checkChain(
            List<X509Certificate> chain, List<X509Certificate> authorities, Set<String> found) {
        List<X509Certificate> path = CertificateChains.path(chain, authorities);
        Instant now = Instant.ofEpochMilli(clock.timeMillis());
        CertificateChains.invalidDates(path, now)
                .ifPresent(text -> found.add(text + ": replace it, or correct the clock"));
        for (X509Certificate link : path) {
            if (expiresSoon(link, now)) {
                found.add(CertificateChains.describe(link) + " expires at " + CertificateChains.end(link)
                        + ": renew it before then");
            }
        }
        if (!path.isEmpty() && !authorities.isEmpty()) {
            CertificateChains.missingAuthority(path, authorities)
                    .ifPresent(text -> found.add(text + ": add the authority, or the intermediate certificates"));
        }
        return path;
    }

    /**
     * Returns whether a certificate expires within 30 days, and has at most a quarter of its lifetime left. The second
     * condition avoids false alarms for short-lived certificates, which cert-manager and ACME clients renew when a
     * third of the lifetime is left.
     */
    private static boolean expiresSoon(X509Certificate certificate, Instant now) {
        Duration left = Duration.between(now, CertificateChains.end(certificate));
        Duration quarter = Duration.between(CertificateChains.start(certificate), CertificateChains.end(certificate))
                .dividedBy(4);
        return !left.isNegative() && left.compareTo(MAX_NOTICE) <= 0 && left.compareTo(quarter) <= 0;
    }

    private static void checkUsage(X509Certificate certificate, String usage, String name, Set<String> found) {
        try {
            List<String> usages = certificate.getExtendedKeyUsage();
            if (usages != null && !usages.contains(usage) && !usages.contains(ANY_USAGE)) {
                found.add(CertificateChains.describe(certificate) + " lacks the extended key usage " + name
                        + ": a member needs serverAuth and clientAuth");
            }
        } catch (CertificateParsingException e) {
            found.add(CertificateChains.describe(certificate) + " has a damaged extended key usage: issue it again");
        }
    }
}
