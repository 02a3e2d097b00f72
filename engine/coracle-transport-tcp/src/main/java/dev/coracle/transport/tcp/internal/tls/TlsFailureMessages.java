package dev.coracle.transport.tcp.internal.tls;

import io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Explains failures of TLS in one line. */
public final class TlsFailureMessages {
    private static final Pattern CERTIFICATE_ALERT =
            Pattern.compile("Received fatal alert: (\\w*certificate\\w*|unknown_ca)");

    /**
     * Matches the error messages that mean that the peer abandoned the TLS handshake. "AEAD cipher fragment" is one of
     * them because a TLS 1.3 client that gives up early sends an unencrypted two-byte alert, which JDKs without the fix
     * for JDK-8331682 try to decrypt.
     */
    private static final Pattern ABANDONED = Pattern.compile("AEAD cipher fragment \\(2\\)|close_notify|user_canceled");

    private static final int MAX_CHARACTERS = 1_000;

    private TlsFailureMessages() {}

    /** Whether the peer gave up a handshake, as it does when it no longer needs the connection. */
    public static boolean isAbandoned(Throwable failure) {
        return causes(failure).noneMatch(CertificateException.class::isInstance)
                && ABANDONED.matcher(message(failure)).find();
    }

    /** Returns whether either side has refused the other's certificate. */
    public static boolean isAboutCertificate(@Nullable Throwable failure) {
        return failure != null
                && (causes(failure).anyMatch(CertificateException.class::isInstance)
                        || CERTIFICATE_ALERT.matcher(message(failure)).find());
    }

    /** Returns a one-line explanation of a failure, or null if TLS is not its cause. */
    public static @Nullable String describe(@Nullable Throwable failure) {
        if (failure == null || causes(failure).noneMatch(SSLException.class::isInstance)) {
            return null;
        }
        String message = message(failure);
        if (causes(failure).anyMatch(CertificateException.class::isInstance)) {
            return "its certificate is refused: " + message;
        }
        if (causes(failure).anyMatch(NotSslRecordException.class::isInstance)) {
            return "it sent something other than TLS";
        }
        if (isAbandoned(failure)) {
            return "it gave up the TLS handshake, because it was closing or refused our certificate";
        }
        Matcher alert = CERTIFICATE_ALERT.matcher(message);
        if (alert.find()) {
            return "it refused our certificate (TLS alert " + alert.group(1)
                    + "): check that there is one, and its dates, authority and names; the other side reports the exact reason";
        }
        return message.contains("Empty client certificate chain")
                ? "it presented no certificate"
                : "TLS failed: " + message;
    }

    private static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
    }

    /** Returns the message of the innermost cause. It is sanitized, because it may quote the peer's certificate. */
    private static String message(Throwable failure) {
        String text = causes(failure)
                .map(Throwable::getMessage)
                .filter(Objects::nonNull)
                .reduce(failure.toString(), (outer, inner) -> inner);
        return text.substring(0, Math.min(text.length(), MAX_CHARACTERS)).replaceAll("\\p{Cc}", "?");
    }
}
