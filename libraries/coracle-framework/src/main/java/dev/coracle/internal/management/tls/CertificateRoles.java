package dev.coracle.internal.management.tls;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * A peer's permissions, taken from its certificate's subject alternative names (RFC 5280 §4.2.1.6). A URI grants the
 * role: {@code coracle:client}, {@code coracle:administrator} or {@code coracle:member}. A member's certificate must
 * also name the member's host, or its ID as in {@code coracle:member/3}.
 *
 * @param names the role URIs, DNS names and IP addresses
 * @param objection the reason why the certificate grants no role; normally empty
 */
public record CertificateRoles(List<String> names, String objection) {
    // The type codes of subject alternative names.
    private static final int DNS_NAME = 2;
    private static final int URI_NAME = 6;
    private static final int IP_NAME = 7;

    private static final String SCHEME = "coracle:";
    private static final String CLIENT = "coracle:client";
    private static final String ADMINISTRATOR = "coracle:administrator";
    private static final String MEMBER = "coracle:member";

    private static final CertificateRoles NONE = new CertificateRoles(List.of());

    CertificateRoles(List<String> names) {
        this(names, "");
    }

    /**
     * Returns a function that determines a caller's roles from its connection. The argument is the TLS credentials of
     * the server that accepts the connections.
     */
    public static Function<Connection, CertificateRoles> reader(@Nullable TlsCredentials credentials) {
        return connection -> {
            SSLSession session = connection.session();
            try {
                if (session != null) {
                    return of(
                            Stream.of(session.getPeerCertificates())
                                    .map(X509Certificate.class::cast)
                                    .toList(),
                            () -> CertificateChains.authoritiesOf(credentials));
                }
            } catch (SSLPeerUnverifiedException e) {
                // A peer without a certificate has no role.
            }
            return NONE;
        };
    }

    /** Returns the names in the caller's own certificate, without checking who has signed it. */
    public static CertificateRoles claimedOn(Connection connection) {
        SSLSession session = connection.session();
        try {
            if (session != null) {
                return of((X509Certificate) session.getPeerCertificates()[0]);
            }
        } catch (SSLPeerUnverifiedException e) {
            // A peer without a certificate has no role.
        }
        return NONE;
    }

    /**
     * Returns credentials for outgoing connections that also check who signed the server's certificate. They reject a
     * certificate that was signed by a member or client instead of an authority. Credentials that the application has
     * built itself are returned unchanged.
     */
    public static TlsCredentials checkingSigners(TlsCredentials credentials) {
        ReloadableCredentials source = ReloadableCredentials.behind(credentials);
        return source == null ? credentials : source.current(true);
    }

    static CertificateRoles of(List<X509Certificate> chain, Supplier<List<X509Certificate>> authorities) {
        return forbiddenSigner(chain, authorities)
                .map(objection -> new CertificateRoles(List.of(), objection))
                .orElseGet(() -> of(chain.get(0)));
    }

    static CertificateRoles of(X509Certificate certificate) {
        List<String> names = new ArrayList<>();
        try {
            Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
            for (List<?> alternative : alternatives == null ? List.<List<?>>of() : alternatives) {
                int type = (Integer) alternative.get(0);
                String name = CertificateChains.printable(alternative.get(1).toString())
                        .toLowerCase(Locale.ROOT);
                if (type == IP_NAME
                        || (type == URI_NAME && name.startsWith(SCHEME))
                        || (type == DNS_NAME && !name.startsWith(SCHEME))) {
                    names.add(name);
                }
            }
        } catch (CertificateParsingException e) {
            // Ignore the error. If the certificate's subject alternative names cannot be parsed, they grant no role.
        }
        return new CertificateRoles(List.copyOf(names));
    }

    /**
     * Returns an error message if a certificate in the chain was signed by the certificate of a member or client,
     * rather than by an authority. Such signatures are refused because a member or client could otherwise grant itself
     * any role. A signer is regarded as a member or client if it has a role or a host name and is not itself a trusted
     * authority. The chain may be in any order.
     */
    static Optional<String> forbiddenSigner(List<X509Certificate> chain, Supplier<List<X509Certificate>> authorities) {
        Predicate<X509Certificate> untrusted = link -> authorities.get().stream()
                .noneMatch(authority -> authority.getPublicKey().equals(link.getPublicKey()));
        return chain.stream()
                .skip(1)
                .filter(signer -> !of(signer).names.isEmpty() && untrusted.test(signer))
                .filter(signer -> chain.stream()
                        .anyMatch(link -> CertificateChains.isIssuer(signer, link)
                                && !authorities.get().contains(link)))
                .findFirst()
                .map(signer -> CertificateChains.describe(signer) + " has the names " + of(signer).names
                        + " and must not sign others: have an authority sign "
                        + CertificateChains.describe(chain.get(0)));
    }

    List<String> hosts() {
        return names.stream().filter(name -> !name.startsWith(SCHEME)).toList();
    }

    /** Checks whether the certificate's roles permit a call that needs the given role. */
    public Verdict mayCall(Rpc.Role role) {
        if (isMember()) {
            return Verdict.ACCEPTED;
        }
        return switch (role) {
            case CLIENT -> names.contains(ADMINISTRATOR) ? Verdict.ACCEPTED : require(CLIENT);
            case ADMINISTRATOR -> require(ADMINISTRATOR);
            case MEMBER -> notAMember();
        };
    }

    private Verdict require(String role) {
        return names.contains(role)
                ? Verdict.ACCEPTED
                : refused("the certificate does not allow this request", "the URI " + role);
    }

    /** Checks whether the certificate permits requests that only members and administrators may send. */
    public Verdict mayAdminister() {
        return mayCall(Rpc.Role.ADMINISTRATOR);
    }

    /**
     * Checks that the certificate belongs to the given member.
     *
     * @param address the member's known address; null or empty if unknown
     */
    public Verdict maySpeakAs(long id, @Nullable String address) {
        if (!isMember()) {
            return notAMember();
        }
        boolean matches = names.contains(MEMBER + '/' + Long.toUnsignedString(id))
                || address == null
                || address.isEmpty()
                || hosts().stream()
                        .anyMatch(name -> HostNameMatcher.matches(
                                name, HostPort.parse(address, "address").host()));
        return matches
                ? Verdict.ACCEPTED
                : refused(
                        "the certificate is not that of " + MemberIds.nameOf(id) + " at " + address,
                        "that host or the URI " + MEMBER + '/' + Long.toUnsignedString(id));
    }

    /** Returns whether the certificate was issued for a client or an administrator, and not for a member. */
    public boolean isRestricted() {
        return !isMember() && (names.contains(CLIENT) || names.contains(ADMINISTRATOR));
    }

    private boolean isMember() {
        return names.stream().anyMatch(name -> name.equals(MEMBER) || name.startsWith(MEMBER + '/'));
    }

    private Verdict notAMember() {
        return refused(
                "the certificate is not that of a member",
                "the URI " + MEMBER + " and the member's host, or the URI " + MEMBER + "/ID");
    }

    private Verdict refused(String reason, String missing) {
        if (!objection.isEmpty()) {
            return Verdict.refused(RefusalCode.IDENTITY, objection);
        }
        return Verdict.refused(
                RefusalCode.IDENTITY, reason + ": its alternative names are " + names + "; use one with " + missing);
    }
}
