package dev.coracle.internal.management.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** Decrypts password-protected private keys in PKCS #8 form. */
final class KeyDecryption {
    // The object identifiers from RFC 8018, as hexadecimal DER encodings without the tag and length.
    private static final String PBES2 = "2a864886f70d01050d";
    private static final String PBKDF2 = "2a864886f70d01050c";
    private static final Map<String, String> DIGESTS = Map.of(
            "2a864886f70d0207", "SHA1",
            "2a864886f70d0208", "SHA224",
            "2a864886f70d0209", "SHA256",
            "2a864886f70d020a", "SHA384",
            "2a864886f70d020b", "SHA512",
            "2a864886f70d020c", "SHA512/224",
            "2a864886f70d020d", "SHA512/256");

    private static final Map<String, Scheme> SCHEMES = Map.of(
            "2a864886f70d0307", new Scheme("DESede", 192),
            "608648016503040102", new Scheme("AES", 128),
            "608648016503040116", new Scheme("AES", 192),
            "60864801650304012a", new Scheme("AES", 256));

    private record Scheme(String algorithm, int keyBits) {}

    private KeyDecryption() {}

    /** Decrypts an EncryptedPrivateKeyInfo (RFC 5958 §3). */
    static byte[] pkcs8(byte[] encoded, String password) throws IOException, GeneralSecurityException {
        List<byte[]> fields = DerCodec.fields(encoded, 2);
        List<byte[]> algorithm = DerCodec.split(fields.get(0), 2);
        if (oid(algorithm).equals(PBES2)) {
            return pbes2(DerCodec.split(algorithm.get(1), 2), fields.get(1), password);
        }
        EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(encoded);
        SecretKey secret =
                SecretKeyFactory.getInstance(info.getAlgName()).generateSecret(new PBEKeySpec(password.toCharArray()));
        return info.getKeySpec(secret).getEncoded();
    }

    /**
     * Decrypts a key with PBES2. The JDK's implementation is not used because it lacks 3DES, the default of
     * {@code openssl req} 3.0, and requires ASCII passwords in Java 17.
     */
    private static byte[] pbes2(List<byte[]> parameters, byte[] data, String password)
            throws IOException, GeneralSecurityException {
        List<byte[]> derivation = DerCodec.split(parameters.get(0), 2);
        if (!oid(derivation).equals(PBKDF2)) {
            throw new NoSuchAlgorithmException("the key derivation must be PBKDF2");
        }
        List<byte[]> encryption = DerCodec.split(parameters.get(1), 2);
        Scheme scheme = SCHEMES.get(oid(encryption));
        if (scheme == null) {
            throw new NoSuchAlgorithmException("the cipher must be AES or 3DES in CBC mode");
        }
        // The PBKDF2 parameters are the salt, the iteration count, an optional one-byte key length, and an optional
        // digest algorithm.
        List<byte[]> inputs = DerCodec.split(derivation.get(1), 2);
        byte[] last = inputs.get(inputs.size() - 1);
        String digest = inputs.size() > 2 && last.length > 1 ? DIGESTS.get(oid(DerCodec.split(last, 1))) : "SHA1";
        if (digest == null) {
            throw new NoSuchAlgorithmException("the digest must be SHA-1 or one of SHA-2");
        }
        int iterations = new BigInteger(inputs.get(1)).intValue();
        SecretKey key = SecretKeyFactory.getInstance("PBKDF2WithHmac" + digest)
                .generateSecret(new PBEKeySpec(password.toCharArray(), inputs.get(0), iterations, scheme.keyBits));
        Cipher cipher = Cipher.getInstance(scheme.algorithm + "/CBC/PKCS5Padding");
        cipher.init(
                Cipher.DECRYPT_MODE,
                new SecretKeySpec(key.getEncoded(), scheme.algorithm),
                new IvParameterSpec(encryption.get(1)));
        return cipher.doFinal(data);
    }

    private static String oid(List<byte[]> algorithmIdentifier) {
        return HexFormat.of().formatHex(algorithmIdentifier.get(0));
    }
}
