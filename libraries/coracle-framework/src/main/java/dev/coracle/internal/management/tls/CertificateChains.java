package dev.coracle.internal.management.tls;

import dev.coracle.transport.tcp.TlsCredentials;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Helpers that order and describe certificate chains. They do not decide whether a chain is trusted, which is left to
 * the JDK.
 */
final class CertificateChains {
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    private CertificateChains() {}

    /**
     * Returns the chain that a key manager presents as a server or as a client, or an empty list if the manager reveals
     * its chain only during a handshake.
     */
    static List<X509Certificate> presentedBy(X509ExtendedKeyManager keys, boolean server) {
        try {
            for (String type : List.of("EC", "EdDSA", "RSA", "RSASSA-PSS")) {
                String alias = server
                        ? keys.chooseEngineServerAlias(type, null, null)
                        : keys.chooseEngineClientAlias(new String[] {type}, null, null);
                if (alias != null) {
                    return List.of(keys.getCertificateChain(alias));
                }
            }
        } catch (RuntimeException e) {
            // A custom key manager may throw because it was given no SSLEngine. Its chain is then unknown.
        }
        return List.of();
    }

    /** Returns the certification path of a chain's first certificate, or an empty list for an empty chain. */
    static List<X509Certificate> path(List<X509Certificate> chain, List<X509Certificate> authorities) {
        return chain.isEmpty() ? chain : path(chain.get(0), chain, authorities);
    }

    /**
     * Returns a certificate followed by its signers, up to the first trusted authority or as far as the signers are
     * known.
     */
    static List<X509Certificate> path(
            X509Certificate leaf, List<X509Certificate> others, List<X509Certificate> authorities) {
        List<X509Certificate> path = new ArrayList<>();
        X509Certificate next = leaf;
        while (next != null && !path.contains(next)) {
            X509Certificate signed = next;
            path.add(signed);
            next = authorities.contains(signed)
                    ? null
                    : signer(signed, authorities)
                            .or(() -> signer(signed, others))
                            .orElse(null);
        }
        return path;
    }

    private static Optional<X509Certificate> signer(X509Certificate signed, List<X509Certificate> candidates) {
        return candidates.stream()
                .filter(candidate -> hasSigned(candidate, signed))
                .max(Comparator.comparing(CertificateChains::end));
    }

    private static boolean hasSigned(X509Certificate signer, X509Certificate signed) {
        if (!isIssuer(signer, signed)) {
            return false;
        }
        try {
            signed.verify(signer.getPublicKey());
            return true;
        } catch (GeneralSecurityException | RuntimeException e) {
            return false;
        }
    }

    /** Returns whether {@code signed} names {@code signer} as its issuer. The signature is not checked. */
    static boolean isIssuer(X509Certificate signer, X509Certificate signed) {
        return !signer.equals(signed) && signer.getSubjectX500Principal().equals(signed.getIssuerX500Principal());
    }

    /** Returns an error message if a certification path does not end at a trusted authority. */
    static Optional<String> missingAuthority(List<X509Certificate> path, List<X509Certificate> authorities) {
        X509Certificate last = path.get(path.size() - 1);
        return authorities.contains(last)
                ? Optional.empty()
                : Optional.of(describe(last) + " is signed by "
                        + printable(last.getIssuerX500Principal().getName())
                        + ", whose key is not among the trusted authorities");
    }

    /** Describes the first certificate that is not valid at the given time. */
    static Optional<String> invalidDates(List<X509Certificate> certificates, Instant now) {
        for (X509Certificate certificate : certificates) {
            if (now.isAfter(end(certificate))) {
                return Optional.of(describe(certificate) + " expired at " + end(certificate));
            }
            if (now.isBefore(start(certificate))) {
                return Optional.of(describe(certificate) + " is not valid before " + start(certificate));
            }
        }
        return Optional.empty();
    }

    static Instant start(X509Certificate certificate) {
        return certificate.getNotBefore().toInstant();
    }

    static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    static String describe(X509Certificate certificate) {
        String subject = certificate.getSubjectX500Principal().getName();
        return "the certificate of "
                + printable(
                        subject.isEmpty()
                                ? CertificateRoles.of(certificate).names().toString()
                                : subject);
    }

    /** Replaces control characters, so that text from a certificate cannot span several lines of the log. */
    static String printable(String text) {
        return CONTROL.matcher(text).replaceAll("?");
    }

    /** Returns the authorities that the given credentials trust, or an empty list if they do not reveal them. */
    static List<X509Certificate> authoritiesOf(@Nullable TlsCredentials credentials) {
        try {
            return credentials == null
                    ? List.of()
                    : List.of(credentials.trustManager().getAcceptedIssuers());
        } catch (RuntimeException e) {
            // Custom trust managers often return null, or throw.
            return List.of();
        }
    }
}
