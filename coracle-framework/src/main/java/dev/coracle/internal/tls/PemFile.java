package dev.coracle.internal.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The blocks of a PEM file (RFC 7468). Surrounding text and line endings are ignored. */
public final class PemFile {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

    private record Block(String label, byte[] bytes) {}

    private final Path path;
    private final List<Block> blocks = new ArrayList<>();

    private PemFile(Path path, String text) {
        this.path = path;
        Matcher matcher = BLOCK.matcher(text);
        while (matcher.find()) {
            blocks.add(new Block(matcher.group(1), Base64.getMimeDecoder().decode(matcher.group(2))));
        }
    }

    public static FileTime lastModified(Path path) throws IOException {
        try {
            return Files.getLastModifiedTime(path);
        } catch (NoSuchFileException e) {
            throw missing(path, e);
        }
    }

    private static IOException missing(Path path, NoSuchFileException cause) {
        return new IOException("there is no file " + path, cause);
    }

    public static PemFile read(Path path) throws IOException {
        try {
            byte[] bytes = Files.readAllBytes(path);
            boolean utf16 = bytes.length > 1 && (bytes[0] == 0 || bytes[1] == 0 || bytes[0] == -1 || bytes[0] == -2);
            Charset charset = utf16 ? StandardCharsets.UTF_16 : StandardCharsets.ISO_8859_1;
            return new PemFile(path, new String(bytes, charset));
        } catch (NoSuchFileException e) {
            throw missing(path, e);
        }
    }

    private IllegalArgumentException invalid(String text) {
        return new IllegalArgumentException(path + " " + text);
    }

    /** All certificates, at least one. */
    public X509Certificate[] certificates() throws GeneralSecurityException {
        List<X509Certificate> found = new ArrayList<>();
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        for (Block block : blocks) {
            if (block.label.equals("CERTIFICATE")) {
                found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(block.bytes)));
            }
        }
        if (found.isEmpty()) {
            throw invalid("holds no certificate; it must be a PEM file, which has lines with BEGIN CERTIFICATE");
        }
        return found.toArray(X509Certificate[]::new);
    }

    /** The private key, which must match the certificate. */
    public PrivateKey privateKey(X509Certificate certificate) throws GeneralSecurityException {
        for (Block block : blocks) {
            if (block.label.equals("PRIVATE KEY")) {
                PrivateKey key = key(block, certificate.getPublicKey().getAlgorithm());
                if (!matches(key, certificate)) {
                    throw invalid("holds a key that does not match the certificate of "
                            + certificate.getSubjectX500Principal().getName());
                }
                return key;
            }
        }
        String others = blocks.isEmpty() ? "" : "; it has " + blocks.get(0).label;
        throw invalid("holds no private key that can be read" + others
                + ". It must be PKCS #8 and not encrypted: openssl pkcs8 -topk8 -nocrypt makes such a file");
    }

    private PrivateKey key(Block block, String algorithm) throws GeneralSecurityException {
        try {
            return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(block.bytes));
        } catch (InvalidKeySpecException e) {
            throw invalid("holds no " + algorithm + " key, as the certificate needs");
        }
    }

    private static boolean matches(PrivateKey key, X509Certificate certificate) throws GeneralSecurityException {
        String algorithm = key.getAlgorithm();
        Signature signature = Signature.getInstance(
                algorithm.equals("RSA") ? "SHA256withRSA" : algorithm.equals("EC") ? "SHA256withECDSA" : algorithm);
        byte[] text = {1};
        signature.initSign(key);
        signature.update(text);
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        signature.update(text);
        return signature.verify(signed);
    }
}
