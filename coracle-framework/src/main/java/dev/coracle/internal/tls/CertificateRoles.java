package dev.coracle.internal.tls;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.grpc.Connection;
import dev.coracle.transport.grpc.RefusalCode;
import dev.coracle.transport.grpc.Verdict;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * A peer's permissions, from its certificate's subject alternative names (RFC 5280 §4.2.1.6). A URI grants the role:
 * {@code coracle:client}, {@code coracle:administrator} or {@code coracle:member}. A member certificate must also name
 * the member's host, or its id as in {@code coracle:member/3}.
 *
 * @param names all alternative names that are strings
 */
public record CertificateRoles(List<String> names) {
    private static final String CLIENT = "coracle:client";
    private static final String ADMINISTRATOR = "coracle:administrator";
    private static final String MEMBER = "coracle:member";

    /** Administrators may make these calls and {@link #ADMINISTRATOR_CALLS}; members may make any call. */
    private static final Set<Integer> CLIENT_CALLS = Set.of(
            CallKind.DIALECT,
            CallKind.MEMBERS,
            CallKind.PROPOSE,
            CallKind.PROPOSE_WITH_INDEX,
            CallKind.QUERY,
            CallKind.REQUIRE_VERSION,
            CallKind.AWAIT_APPLIED,
            CallKind.OPEN_SESSION,
            CallKind.PROPOSE_IN_SESSION,
            CallKind.CLOSE_SESSION);

    private static final Set<Integer> ADMINISTRATOR_CALLS = Set.of(
            CallKind.STATUS,
            CallKind.SNAPSHOT,
            CallKind.BACKUP,
            CallKind.TRANSFER,
            CallKind.REMOVE,
            CallKind.CHANGE_ROLES,
            CallKind.LEAVE_JOINT);

    /** Reads the names from the peer's certificate; empty if it presented none. */
    public static CertificateRoles of(Connection connection) {
        SSLSession session = connection.session();
        List<String> names = new ArrayList<>();
        try {
            if (session != null && session.getPeerCertificates()[0] instanceof X509Certificate certificate) {
                Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
                for (List<?> alternative : alternatives == null ? List.<List<?>>of() : alternatives) {
                    if (alternative.get(1) instanceof String name) {
                        names.add(name.toLowerCase(Locale.ROOT));
                    }
                }
            }
        } catch (SSLPeerUnverifiedException | CertificateParsingException e) {
            // A peer without a readable certificate has no role.
        }
        return new CertificateRoles(List.copyOf(names));
    }

    /** Authorizes a call. */
    public Verdict mayCall(int kind) {
        boolean administrator = names.contains(ADMINISTRATOR);
        if (isMember()
                || (ADMINISTRATOR_CALLS.contains(kind) && administrator)
                || (CLIENT_CALLS.contains(kind) && (administrator || names.contains(CLIENT)))) {
            return Verdict.ACCEPTED;
        }
        return refused(
                ADMINISTRATOR_CALLS.contains(kind) || CLIENT_CALLS.contains(kind)
                        ? "the certificate does not allow this request"
                        : "the certificate is not that of a member");
    }

    /** Authorizes a request that only members and administrators may send. */
    public Verdict mayAdminister() {
        return mayCall(CallKind.STATUS);
    }

    /**
     * Checks that the certificate belongs to the given member.
     *
     * @param address the member's known address; null or empty if unknown
     */
    public Verdict maySpeakAs(long id, @Nullable String address) {
        if (!isMember()) {
            return refused("the certificate is not that of a member");
        }
        boolean matches = names.contains(MEMBER + '/' + Long.toUnsignedString(id))
                || address == null
                || address.isEmpty()
                || names.stream()
                        .anyMatch(name -> matchesHost(
                                name, HostPort.parse(address, "address").host()));
        return matches
                ? Verdict.ACCEPTED
                : refused("the certificate is not that of " + Ids.nameOf(id) + " at " + address);
    }

    private boolean isMember() {
        return names.stream().anyMatch(name -> name.equals(MEMBER) || name.startsWith(MEMBER + '/'));
    }

    /** Whether a name matches a host, exactly or with a wildcard as its first label (RFC 6125 §6.4.3). */
    private static boolean matchesHost(String name, String host) {
        String normalized = host.toLowerCase(Locale.ROOT);
        int dot = normalized.indexOf('.');
        return name.equals(normalized) || (dot > 0 && name.equals('*' + normalized.substring(dot)));
    }

    private Verdict refused(String reason) {
        return Verdict.refused(
                RefusalCode.IDENTITY,
                reason + ": its alternative names are " + names + "; " + CLIENT + ", " + ADMINISTRATOR + " or " + MEMBER
                        + " grants a role, and a member also needs its host or " + MEMBER + "/ID");
    }
}
