package dev.coracle.internal.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The certificates and the private key in one file: PEM (RFC 7468), DER, PKCS #7, PKCS #12 or JKS. Unusable contents cause an
 * {@link IllegalArgumentException} that names the file.
 */
final class KeyFile {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Za-z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);
    private static final Pattern DEK_INFO = Pattern.compile("DEK-Info: *([\\w-]+),(\\p{XDigit}+)");
    private static final int JKS_MAGIC = 0xfeedfeed;

    /** The object identifier with which a PKCS #7 bundle begins. */
    private static final byte[] SIGNED_DATA = HexFormat.of().parseHex("2a864886f70d010702");

    private static final String CERTIFICATE = "CERTIFICATE";
    private static final String KEY = "PRIVATE KEY";
    private static final String ENCRYPTED_KEY = "ENCRYPTED PRIVATE KEY";

    /** The label for a key store's trusted entries. */
    private static final String AUTHORITY = "trusted CERTIFICATE";

    private record Block(String label, String body) {}

    private final Path path;
    private final String password;
    private final boolean truncated;

    /** The binary formats are converted to PEM blocks too. */
    private final List<Block> blocks = new ArrayList<>();

    /** Whether this is a key store with several keys, which have no order. */
    private boolean ambiguous;

    /** Parses a file's bytes. The password is empty if none was given. */
    KeyFile(Path path, byte[] bytes, String password) {
        this.path = path;
        this.password = password;
        // PEM is ASCII, so dropping zeros decodes UTF-16 and UTF-32 in both byte orders.
        String text = new String(bytes, StandardCharsets.ISO_8859_1).replace("\0", "");
        int end = 0;
        try {
            for (Matcher matcher = BLOCK.matcher(text); matcher.find(); end = matcher.end()) {
                if (matcher.group(1).equals("PKCS7")) {
                    addCertificates(Base64.getMimeDecoder().decode(matcher.group(2)));
                } else {
                    blocks.add(new Block(matcher.group(1), matcher.group(2)));
                }
            }
            if (blocks.isEmpty() && bytes.length > Integer.BYTES) {
                addBinary(bytes);
            }
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            throw invalid("holds no certificates or keys that can be read: " + explain(e));
        }
        truncated = text.indexOf("-----BEGIN", end) >= 0;
    }

    private String explain(Exception failure) {
        if (failure instanceof UnrecoverableKeyException || failure.getCause() instanceof UnrecoverableKeyException) {
            return StandardCharsets.US_ASCII.newEncoder().canEncode(password)
                    ? passwordAdvice()
                    : "the password is wrong, or this JDK needs one in ASCII for key stores";
        }
        return failure instanceof KeyStoreException
                ? String.valueOf(failure.getMessage())
                : "it is damaged (" + failure + ")";
    }

    private void addBinary(byte[] bytes) throws IOException, GeneralSecurityException {
        if (ByteBuffer.wrap(bytes).getInt() == JKS_MAGIC) {
            addStore("JKS", bytes);
        } else if (bytes[0] == Der.SEQUENCE) {
            // PKCS #12 begins with version 3, and plain keys with version 0 or 1. The others have no version here.
            List<byte[]> fields = Der.fields(bytes, 2);
            if (Arrays.equals(fields.get(0), SIGNED_DATA)) {
                addCertificates(bytes);
            } else if (fields.get(0).length != 1) {
                add(fields.size() == 2 ? ENCRYPTED_KEY : CERTIFICATE, bytes);
            } else if (fields.get(0)[0] == 3) {
                addStore("PKCS12", bytes);
            } else {
                add(KEY, bytes);
            }
        }
    }

    private void addCertificates(byte[] bundle) throws CertificateException {
        for (Certificate one :
                CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(bundle))) {
            add(CERTIFICATE, one.getEncoded());
        }
    }

    private void addStore(String type, byte[] bytes) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(type);
        store.load(new ByteArrayInputStream(bytes), password.toCharArray());
        for (String alias : Collections.list(store.aliases())) {
            if (store.isCertificateEntry(alias)) {
                add(AUTHORITY, store.getCertificate(alias).getEncoded());
            } else if (store.getKey(alias, password.toCharArray()) instanceof PrivateKey key) {
                add(KEY, key.getEncoded());
                for (Certificate link :
                        Objects.requireNonNullElse(store.getCertificateChain(alias), new Certificate[0])) {
                    add(CERTIFICATE, link.getEncoded());
                }
            }
        }
        if (blocks.isEmpty()) {
            throw new KeyStoreException(
                    "Java ignores a key store's unencrypted keys, and authorities that are not marked"
                            + " as trusted. Convert it to PEM with openssl pkcs12");
        }
        ambiguous = blocks(KEY).size() > 1;
    }

    private void add(String label, byte[] bytes) {
        blocks.add(new Block(label, Base64.getEncoder().encodeToString(bytes)));
    }

    private List<Block> blocks(String labelSuffix) {
        return blocks.stream()
                .filter(block -> block.label.endsWith(labelSuffix))
                .toList();
    }

    /** Whether the file ends inside a PEM block. */
    boolean isTruncated() {
        return truncated;
    }

    /** A key store's trusted entries if it has any, and otherwise all certificates. */
    List<X509Certificate> authorities() {
        return certificates(blocks(AUTHORITY).isEmpty() ? CERTIFICATE : AUTHORITY);
    }

    /** All certificates, at least one. */
    List<X509Certificate> certificates() {
        return certificates(CERTIFICATE);
    }

    private List<X509Certificate> certificates(String label) {
        List<X509Certificate> found = new ArrayList<>();
        for (Block block : blocks(label)) {
            try {
                InputStream in =
                        new ByteArrayInputStream(Base64.getMimeDecoder().decode(block.body));
                found.add((X509Certificate)
                        CertificateFactory.getInstance("X.509").generateCertificate(in));
            } catch (CertificateException | RuntimeException e) {
                throw invalid("holds a damaged certificate, number " + (found.size() + 1) + ": " + e.getMessage());
            }
        }
        if (found.isEmpty()) {
            throw invalid(
                    "holds no certificates; it must be a PEM file, which has lines with BEGIN CERTIFICATE, or DER, PKCS #12 or JKS");
        }
        return found;
    }

    /** The first private key, decrypted: PKCS #8, PKCS #1 or SEC1. */
    byte[] key() {
        if (blocks(KEY).isEmpty()) {
            throw invalid("holds no private key that can be read"
                    + (blocks.isEmpty() ? "" : "; it has " + blocks.get(0).label)
                    + ". Name the file with the key: PEM, DER, PKCS #12 or JKS");
        }
        if (ambiguous) {
            throw invalid("holds several keys, but must hold one: copy it with keytool -importkeystore -srcalias");
        }
        Block block = blocks(KEY).get(0);
        Matcher header = DEK_INFO.matcher(block.body);
        boolean traditional = header.find();
        boolean encrypted = traditional || block.label.equals(ENCRYPTED_KEY);
        try {
            byte[] bytes = Base64.getMimeDecoder().decode(block.body.substring(traditional ? header.end() : 0));
            if (traditional) {
                bytes = KeyDecryption.traditional(
                        header.group(1), HexFormat.of().parseHex(header.group(2)), bytes, password);
            } else if (encrypted) {
                bytes = KeyDecryption.pkcs8(bytes, password);
            }
            // A wrong password yields valid padding once in 256 times, so check the structure too.
            Der.fields(bytes, 2);
            return bytes;
        } catch (NoSuchAlgorithmException e) {
            throw invalid("holds a key whose encryption is not supported: " + e.getMessage()
                    + ". Convert it with openssl pkcs8 -topk8 -v2 aes256");
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            throw invalid(
                    encrypted
                            ? "holds an encrypted key: " + passwordAdvice()
                            : "holds a " + block.label + " that is damaged, or is not PKCS #8, PKCS #1 or SEC1");
        }
    }

    private String passwordAdvice() {
        return password.isEmpty()
                ? "it needs a password, and none was given"
                : "the password is wrong, or the file is damaged";
    }

    IllegalArgumentException invalid(String text) {
        return new IllegalArgumentException(path + " " + text);
    }
}
