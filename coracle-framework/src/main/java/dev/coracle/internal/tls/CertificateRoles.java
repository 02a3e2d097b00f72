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
 * What the other side of a connection may do by the alternative names of its certificate (RFC 5280 §4.2.1.6). A URI gives the
 * role: {@code coracle:client}, {@code coracle:administrator} or {@code coracle:member}. A member's certificate is for the
 * member that listens at a host among the names, or whose id stands behind the role, as in {@code coracle:member/3}.
 *
 * @param names all alternative names that are texts
 */
public record CertificateRoles(List<String> names) {
    private static final String CLIENT = "coracle:client";
    private static final String ADMINISTRATOR = "coracle:administrator";
    private static final String MEMBER = "coracle:member";

    /** The requests of clients. Administrators may send these and the next ones, members all. */
    private static final Set<Integer> OF_CLIENTS = Set.of(
            CallKind.DIALECT,
            CallKind.MEMBERS,
            CallKind.PROPOSE,
            CallKind.PROPOSE_WITH_INDEX,
            CallKind.QUERY,
            CallKind.AWAIT_APPLIED,
            CallKind.OPEN_SESSION,
            CallKind.PROPOSE_IN_SESSION,
            CallKind.CLOSE_SESSION);

    private static final Set<Integer> OF_ADMINISTRATORS = Set.of(
            CallKind.STATUS,
            CallKind.SNAPSHOT,
            CallKind.BACKUP,
            CallKind.TRANSFER,
            CallKind.REMOVE,
            CallKind.CHANGE_ROLES,
            CallKind.LEAVE_JOINT);

    /** The names of the certificate that the other side has shown; none if it has shown none. */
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
            // Whoever shows no certificate that can be read has no role.
        }
        return new CertificateRoles(List.copyOf(names));
    }

    /** Decides about a request. */
    public Verdict mayCall(int kind) {
        boolean administers = names.contains(ADMINISTRATOR);
        if (isMember()
                || (OF_ADMINISTRATORS.contains(kind) && administers)
                || (OF_CLIENTS.contains(kind) && (administers || names.contains(CLIENT)))) {
            return Verdict.ACCEPTED;
        }
        return refused(
                OF_ADMINISTRATORS.contains(kind) || OF_CLIENTS.contains(kind)
                        ? "the certificate does not allow this request"
                        : "the certificate is not that of a member");
    }

    /** Decides about a request of raftify's service, which are those of nodes and administrators. */
    public Verdict mayAdminister() {
        return mayCall(CallKind.STATUS);
    }

    /**
     * Decides whether the other side is a member.
     *
     * @param address where the member is known to listen; null or empty if that is not known
     */
    public Verdict maySpeakAs(long id, @Nullable String address) {
        if (!isMember()) {
            return refused("the certificate is not that of a member");
        }
        boolean fits = names.contains(MEMBER + '/' + Long.toUnsignedString(id))
                || address == null
                || address.isEmpty()
                || names.stream()
                        .anyMatch(name ->
                                stands(name, HostPort.parse(address, "address").host()));
        return fits ? Verdict.ACCEPTED : refused("the certificate is not that of " + Ids.nameOf(id) + " at " + address);
    }

    private boolean isMember() {
        return names.stream().anyMatch(name -> name.equals(MEMBER) || name.startsWith(MEMBER + '/'));
    }

    /** Tells whether a name stands for a host: the same, or one with a star for the first label (RFC 6125 §6.4.3). */
    private static boolean stands(String name, String host) {
        String wanted = host.toLowerCase(Locale.ROOT);
        int dot = wanted.indexOf('.');
        return name.equals(wanted) || (dot > 0 && name.equals('*' + wanted.substring(dot)));
    }

    private Verdict refused(String text) {
        return Verdict.refused(
                RefusalCode.IDENTITY,
                text + ": its alternative names are " + names + "; " + CLIENT + ", " + ADMINISTRATOR + " or " + MEMBER
                        + " among them gives a role, and the latter needs the member's host or " + MEMBER + "/ID, too");
    }
}
