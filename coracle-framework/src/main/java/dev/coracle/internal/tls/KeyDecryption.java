package dev.coracle.internal.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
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

/** Decrypts password-protected private keys. */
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

    private static final List<Scheme> SCHEMES = List.of(
            new Scheme("2a864886f70d0307", "DES-EDE3-CBC", "DESede", 24),
            new Scheme("608648016503040102", "AES-128-CBC", "AES", 16),
            new Scheme("608648016503040116", "AES-192-CBC", "AES", 24),
            new Scheme("60864801650304012a", "AES-256-CBC", "AES", 32));

    private record Scheme(String oid, String opensslName, String algorithm, int keyBytes) {
        static Scheme of(String id) throws NoSuchAlgorithmException {
            return SCHEMES.stream()
                    .filter(scheme -> scheme.oid.equals(id) || scheme.opensslName.equals(id))
                    .findFirst()
                    .orElseThrow(() -> new NoSuchAlgorithmException("the cipher must be AES or 3DES in CBC mode"));
        }

        byte[] decrypt(byte[] key, byte[] iv, byte[] data) throws GeneralSecurityException {
            Cipher cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
            cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, 0, keyBytes, algorithm), new IvParameterSpec(iv));
            return cipher.doFinal(data);
        }
    }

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
        Scheme scheme = Scheme.of(oid(encryption));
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
                .generateSecret(new PBEKeySpec(password.toCharArray(), inputs.get(0), iterations, 8 * scheme.keyBytes));
        return scheme.decrypt(key.getEncoded(), encryption.get(1), data);
    }

    private static String oid(List<byte[]> algorithmIdentifier) {
        return HexFormat.of().formatHex(algorithmIdentifier.get(0));
    }

    /** Decrypts a PEM block with a DEK-Info header. The key is derived as by OpenSSL's EVP_BytesToKey. */
    static byte[] traditional(String cipher, byte[] iv, byte[] data, String password) throws GeneralSecurityException {
        Scheme scheme = Scheme.of(cipher);
        MessageDigest md5 = MessageDigest.getInstance("MD5");
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        while (key.size() < scheme.keyBytes) {
            md5.update(password.getBytes(StandardCharsets.UTF_8));
            byte[] block = md5.digest(Arrays.copyOf(iv, 8));
            key.writeBytes(block);
            md5.update(block);
        }
        return scheme.decrypt(key.toByteArray(), iv, data);
    }
}
