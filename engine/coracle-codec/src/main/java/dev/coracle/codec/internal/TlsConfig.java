package dev.coracle.codec.internal;

import dev.coracle.codec.Bincode;
import dev.coracle.codec.CodecException;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings that raftify's members exchange for connecting to each other. The paths refer to
 * the machine that sent them.
 *
 * @param certPath the path of the certificate
 * @param keyPath the path of the private key
 * @param caCertPath the path of the CA certificate
 * @param domainName the name that the certificate must contain
 */
public record TlsConfig(
        @Nullable String certPath,
        @Nullable String keyPath,
        @Nullable String caCertPath,
        @Nullable String domainName) {

    public static void write(@Nullable TlsConfig tls, Bincode.Writer out) {
        out.bool(tls != null);
        if (tls != null) {
            out.optionalString(tls.certPath)
                    .optionalString(tls.keyPath)
                    .optionalString(tls.caCertPath)
                    .optionalString(tls.domainName);
        }
    }

    public static @Nullable TlsConfig read(Bincode.Reader in, String field) throws CodecException {
        if (!in.bool(field)) {
            return null;
        }
        return new TlsConfig(
                in.optionalString(field + ".cert_path"),
                in.optionalString(field + ".key_path"),
                in.optionalString(field + ".ca_cert_path"),
                in.optionalString(field + ".domain_name"));
    }
}
