package dev.coracle.internal.management.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.PSSParameterSpec;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** Builds key managers by matching a private key with its certificate. */
final class KeyManagerBuilder {
    private KeyManagerBuilder() {}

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

    /**
     * Creates a key manager for the private key in {@code keyFile}. The manager presents the certificate that matches
     * the key, followed by the other given certificates.
     */
    static X509ExtendedKeyManager manager(KeyAndCertificateFile keyFile, List<X509Certificate> certificates) {
        byte[] encoded = keyFile.key();
        String problem =
                "holds no " + certificates.get(0).getPublicKey().getAlgorithm() + " key, as the certificate needs";
        for (X509Certificate certificate : certificates) {
            PrivateKey key = decode(encoded, certificate.getPublicKey());
            if (key == null) {
                continue;
            }
            try {
                if (matches(key, certificate.getPublicKey())) {
                    return manager(key, certificate, certificates);
                }
                problem = "holds a key that does not match " + CertificateChains.describe(certificates.get(0));
            } catch (GeneralSecurityException | RuntimeException e) {
                problem = "holds a key of the type " + key.getAlgorithm() + " with which TLS cannot sign: "
                        + e.getMessage() + ". Use a plain RSA, EC or EdDSA key";
            }
        }
        X509Certificate first = certificates.get(0);
        if (first.getPublicKey() instanceof ECPublicKey ec && !isSupported(ec)) {
            throw keyFile.invalid("cannot be used: " + CertificateChains.describe(first) + " has the curve "
                    + ec.getParams() + ", which this JDK does not support; use P-256, P-384 or P-521");
        }
        throw keyFile.invalid(problem);
    }

    private static X509ExtendedKeyManager manager(
            PrivateKey key, X509Certificate certificate, List<X509Certificate> certificates) {
        // Also send the certificates that are not on the certification path, because a peer may need a cross-signed one
        // to reach an authority that it trusts.
        Set<X509Certificate> chain = new LinkedHashSet<>(CertificateChains.path(certificate, certificates, List.of()));
        chain.addAll(certificates);
        return new FixedCertificateKeyManager(chain.toArray(X509Certificate[]::new), key);
    }

    private static boolean isSupported(ECPublicKey key) {
        try {
            KeyPairGenerator.getInstance("EC").initialize(key.getParams());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Decodes a private key. Returns null if the key does not use the public key's algorithm. */
    private static @Nullable PrivateKey decode(byte[] encoded, PublicKey publicKey) {
        try {
            KeyFactory factory = KeyFactory.getInstance(publicKey.getAlgorithm());
            try {
                return factory.generatePrivate(new PKCS8EncodedKeySpec(encoded));
            } catch (InvalidKeySpecException e) {
                // Convert PKCS #1 or SEC1 to PKCS #8 by prepending a version and the public key's algorithm identifier.
                return factory.generatePrivate(new PKCS8EncodedKeySpec(DerCodec.element(
                        DerCodec.SEQUENCE,
                        DerCodec.element(DerCodec.INTEGER, new byte[1]),
                        DerCodec.element(
                                DerCodec.SEQUENCE,
                                DerCodec.fields(publicKey.getEncoded(), 2).get(0)),
                        DerCodec.element(DerCodec.OCTET_STRING, encoded))));
            }
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            return null;
        }
    }

    /**
     * Returns whether the public key verifies a signature made with the private key. Throws if the private key cannot
     * sign at all.
     */
    private static boolean matches(PrivateKey key, PublicKey publicKey) throws GeneralSecurityException {
        Signature signature = switch (key.getAlgorithm()) {
            case "RSA", "RSASSA-PSS" -> rsaSignature(key, publicKey);
            case "EC" -> Signature.getInstance("SHA256withECDSA");
            case "DSA" -> throw new InvalidKeyException("HTTP/2 has no cipher suite for it");
            default -> Signature.getInstance(key.getAlgorithm());
        };
        signature.initSign(key);
        signature.update((byte) 1);
        byte[] signed = signature.sign();
        try {
            signature.initVerify(publicKey);
            signature.update((byte) 1);
            return signature.verify(signed);
        } catch (GeneralSecurityException | RuntimeException e) {
            // Verification throws if, for example, the keys differ in size or curve.
            return false;
        }
    }

    /**
     * Returns a signature algorithm that fits the RSA keys. A key that is restricted to PSS signs and verifies only
     * with its own parameters.
     */
    private static Signature rsaSignature(Key... halves) throws GeneralSecurityException {
        for (Key half : halves) {
            if (half instanceof RSAKey rsa && rsa.getParams() instanceof PSSParameterSpec pss) {
                // TLS 1.3 allows only these PSS parameters (RFC 8446 §4.2.3).
                String digest = pss.getDigestAlgorithm();
                if (!(Set.of("SHA-256", "SHA-384", "SHA-512").contains(digest)
                        && pss.getMGFParameters() instanceof MGF1ParameterSpec mask
                        && mask.getDigestAlgorithm().equals(digest)
                        && pss.getSaltLength()
                                <= MessageDigest.getInstance(digest).getDigestLength())) {
                    throw new InvalidKeyException("it is restricted to " + pss + ", but needs SHA-256, SHA-384 or"
                            + " SHA-512, the same digest for MGF1, and no longer salt than the digest");
                }
                Signature signature = Signature.getInstance("RSASSA-PSS");
                signature.setParameter(pss);
                return signature;
            }
        }
        return Signature.getInstance("SHA256withRSA");
    }
}
