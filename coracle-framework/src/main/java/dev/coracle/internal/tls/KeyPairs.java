package dev.coracle.internal.tls;

import io.grpc.util.AdvancedTlsX509KeyManager;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** Pairs a private key with its certificate. */
final class KeyPairs {
    private KeyPairs() {}

    /** Creates a manager that presents no certificate. */
    static X509ExtendedKeyManager none() {
        try {
            KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            factory.init(null, null);
            return (X509ExtendedKeyManager) factory.getKeyManagers()[0];
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK has no key manager", e);
        }
    }

    /** Creates a manager that presents the key's certificate, followed by the others. */
    static X509ExtendedKeyManager manager(KeyFile keyFile, List<X509Certificate> certificates) {
        byte[] encoded = keyFile.key();
        boolean decoded = false;
        for (X509Certificate certificate : certificates) {
            PrivateKey key = decode(encoded, certificate.getPublicKey());
            decoded |= key != null;
            if (key != null && matches(key, certificate.getPublicKey())) {
                // Certificates outside the path are sent too: a peer may trust a cross-signed one.
                Set<X509Certificate> chain = new LinkedHashSet<>(Chains.path(certificate, certificates, List.of()));
                chain.addAll(certificates);
                AdvancedTlsX509KeyManager manager = new AdvancedTlsX509KeyManager();
                manager.updateIdentityCredentials(chain.toArray(X509Certificate[]::new), key);
                return manager;
            }
        }
        X509Certificate first = certificates.get(0);
        if (first.getPublicKey() instanceof ECPublicKey ec && !isSupported(ec)) {
            throw keyFile.invalid("cannot be used: " + Chains.describe(first) + " has the curve " + ec.getParams()
                    + ", which this JDK does not support; use P-256, P-384 or P-521");
        }
        throw keyFile.invalid(
                decoded
                        ? "holds a key that does not match " + Chains.describe(first)
                        : "holds no " + first.getPublicKey().getAlgorithm() + " key, as the certificate needs");
    }

    private static boolean isSupported(ECPublicKey key) {
        try {
            KeyPairGenerator.getInstance("EC").initialize(key.getParams());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Decodes a private key; null unless it has the public key's algorithm. */
    private static @Nullable PrivateKey decode(byte[] encoded, PublicKey publicKey) {
        try {
            KeyFactory factory = KeyFactory.getInstance(publicKey.getAlgorithm());
            try {
                return factory.generatePrivate(new PKCS8EncodedKeySpec(encoded));
            } catch (InvalidKeySpecException e) {
                // PKCS #8 is PKCS #1 or SEC1 after a version and the same algorithm identifier as in the public key.
                return factory.generatePrivate(new PKCS8EncodedKeySpec(Der.element(
                        Der.SEQUENCE,
                        Der.element(Der.INTEGER, new byte[1]),
                        Der.element(
                                Der.SEQUENCE,
                                Der.fields(publicKey.getEncoded(), 2).get(0)),
                        Der.element(Der.OCTET_STRING, encoded))));
            }
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            return null;
        }
    }

    private static boolean matches(PrivateKey key, PublicKey publicKey) {
        try {
            Signature signature = Signature.getInstance(
                    switch (key.getAlgorithm()) {
                        case "RSA", "RSASSA-PSS" -> "SHA256withRSA";
                        case "EC" -> "SHA256withECDSA";
                        default -> key.getAlgorithm();
                    });
            signature.initSign(key);
            signature.update((byte) 1);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update((byte) 1);
            return signature.verify(signed);
        } catch (GeneralSecurityException | RuntimeException e) {
            // For example, the keys differ in size or curve.
            return false;
        }
    }
}
