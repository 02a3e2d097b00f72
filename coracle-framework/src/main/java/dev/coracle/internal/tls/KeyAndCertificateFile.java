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
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The certificates and the private key in one file: PEM (RFC 7468), DER, PKCS #7, PkiPath, PKCS #12, JKS or JCEKS. Unusable contents cause an
 * {@link IllegalArgumentException} that names the file.
 */
final class KeyAndCertificateFile {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Za-z0-9 .#]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);
    private static final Pattern DEK_INFO = Pattern.compile("DEK-Info: *([\\w-]+),(\\p{XDigit}+)");
    private static final int JKS_MAGIC = 0xfeedfeed;
    private static final int JCEKS_MAGIC = 0xcececece;

    private static final String CERTIFICATE = "CERTIFICATE";
    private static final String KEY = "PRIVATE KEY";
    private static final String ENCRYPTED_KEY = "ENCRYPTED PRIVATE KEY";

    /** The pseudo PEM label under which a key store's trusted certificates are stored in {@link #blocks}. */
    private static final String AUTHORITY = "trusted CERTIFICATE";

    private record Block(String label, String body) {}

    private final Path path;
    private final String password;
    private final boolean truncated;

    /** The file's contents as PEM blocks. Binary formats are converted to this form too. */
    private final List<Block> blocks = new ArrayList<>();

    /**
     * Whether the file is a key store with several private keys. Such a file cannot supply a key, because key store
     * entries have no order that would determine which one to use.
     */
    private boolean ambiguous;

    /**
     * The reason why a key store's private key could not be decrypted, or null. The error is thrown only when the key
     * is requested, because the caller may need only the certificates.
     */
    private @Nullable String locked;

    /** Parses a file's bytes. The password is empty if none was given. */
    KeyAndCertificateFile(Path path, byte[] bytes, String password) {
        this.path = path;
        this.password = password;
        // PEM text is ASCII, so dropping all zero bytes is enough to decode a file in UTF-16 or UTF-32, in either byte
        // order.
        String text = new String(bytes, StandardCharsets.ISO_8859_1).replace("\0", "");
        int end = 0;
        try {
            for (Matcher matcher = BLOCK.matcher(text); matcher.find(); end = matcher.end()) {
                addPem(matcher.group(1), matcher.group(2));
            }
            if (blocks.isEmpty() && bytes.length > Integer.BYTES) {
                addBinary(bytes);
            }
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            throw invalid("holds no certificates or keys that can be read: " + explain(e));
        } catch (StackOverflowError e) {
            // The JDK's BER parser is recursive, so deeply nested input overflows the stack.
            throw invalid("holds elements that are nested too deeply for certificates or keys");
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

    /**
     * Adds one PEM block. As in the JDK, certificates are accepted under any label. For example, Windows labels a PKCS
     * #7 bundle as CERTIFICATE.
     */
    private void addPem(String label, String body) throws CertificateException {
        try {
            if (!label.endsWith(KEY)) {
                addCertificates(Base64.getMimeDecoder().decode(body));
                return;
            }
        } catch (CertificateException | RuntimeException e) {
            if (label.equals("PKCS7")) {
                throw e;
            }
        }
        blocks.add(new Block(label, body));
    }

    private void addBinary(byte[] bytes) throws IOException, GeneralSecurityException {
        int magic = ByteBuffer.wrap(bytes).getInt();
        if (magic == JKS_MAGIC || magic == JCEKS_MAGIC) {
            addStore(magic == JKS_MAGIC ? "JKS" : "JCEKS", bytes);
        } else if (bytes[0] == DerCodec.SEQUENCE) {
            try {
                addCertificates(bytes);
            } catch (CertificateException | RuntimeException none) {
                addSequence(DerCodec.first(bytes));
            }
        }
    }

    /**
     * Adds the contents of a DER sequence, whose type is detected from its first field. A PKCS #12 store starts with
     * version number 3, and an unencrypted key with version 0 or 1. Encrypted keys and certificates do not start with a
     * version.
     */
    private void addSequence(byte[] bytes) throws IOException, GeneralSecurityException {
        List<byte[]> fields = DerCodec.fields(bytes, 2);
        if (fields.get(0).length != 1) {
            add(fields.size() == 2 ? ENCRYPTED_KEY : CERTIFICATE, bytes);
        } else if (fields.get(0)[0] == 3) {
            addStore("PKCS12", bytes);
        } else {
            add(KEY, bytes);
        }
    }

    /**
     * Adds all certificates in the given bytes. Throws, without adding any, if there are none or they cannot be parsed.
     */
    private void addCertificates(byte[] bytes) throws CertificateException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        Collection<? extends Certificate> found;
        try {
            found = factory.generateCertificates(new ByteArrayInputStream(bytes));
        } catch (CertificateException e) {
            found = factory.generateCertPath(new ByteArrayInputStream(bytes), "PkiPath")
                    .getCertificates();
        }
        if (found.isEmpty()) {
            throw new CertificateException("a bundle has no certificates");
        }
        for (Certificate one : found) {
            add(CERTIFICATE, one.getEncoded());
        }
    }

    /**
     * Adds a key store's entries. If the configured password does not open the store, the entries that need no password
     * are read anyway. This is necessary because one password is configured for all files, and a trust store often has
     * a different one or none.
     */
    private void addStore(String type, byte[] bytes) throws IOException, GeneralSecurityException {
        try {
            addEntries(type, bytes, password.toCharArray(), password);
        } catch (IOException refused) {
            if (!(refused.getCause() instanceof UnrecoverableKeyException)) {
                throw refused;
            }
            try {
                addEntries(type, bytes, new char[0], "");
            } catch (IOException notEmpty) {
                addEntries(type, bytes, null, password);
            }
            if (blocks.isEmpty()) {
                throw refused;
            }
        }
        if (blocks.isEmpty() && locked == null) {
            throw new KeyStoreException(
                    "Java ignores a key store's unencrypted keys, and authorities that are not marked"
                            + " as trusted. Convert it to PEM with openssl pkcs12");
        }
    }

    /**
     * Loads a key store and adds its entries. If {@code storePassword} is null, the JDK skips the integrity check and
     * any encrypted certificates.
     */
    private void addEntries(String type, byte[] bytes, char @Nullable [] storePassword, String keyPassword)
            throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(type);
        store.load(new ByteArrayInputStream(bytes), storePassword);
        int keys = 0;
        for (String alias : Collections.list(store.aliases())) {
            if (store.isCertificateEntry(alias)) {
                add(AUTHORITY, store.getCertificate(alias).getEncoded());
            } else if (!store.entryInstanceOf(alias, KeyStore.SecretKeyEntry.class)) {
                keys++;
                try {
                    add(KEY, store.getKey(alias, keyPassword.toCharArray()).getEncoded());
                } catch (UnrecoverableKeyException e) {
                    locked = explain(e);
                }
                for (Certificate link :
                        Objects.requireNonNullElse(store.getCertificateChain(alias), new Certificate[0])) {
                    add(CERTIFICATE, link.getEncoded());
                }
            }
        }
        ambiguous = keys > 1;
    }

    private void add(String label, byte[] bytes) {
        blocks.add(new Block(label, Base64.getEncoder().encodeToString(bytes)));
    }

    private List<Block> blocks(String labelSuffix) {
        return blocks.stream()
                .filter(block -> block.label.endsWith(labelSuffix))
                .toList();
    }

    /** Returns whether the file ends inside a PEM block. */
    boolean isTruncated() {
        return truncated;
    }

    /** Returns a key store's trusted entries if it has any, and otherwise all certificates. */
    List<X509Certificate> authorities() {
        return certificates(blocks(AUTHORITY).isEmpty() ? CERTIFICATE : AUTHORITY);
    }

    /** Returns all certificates in the file. Throws if there are none. */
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

    /** Returns the first private key, decrypted, in PKCS #8, PKCS #1 or SEC1 form. */
    byte[] key() {
        if (locked != null) {
            throw invalid("holds an encrypted key: " + locked);
        }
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
            } else {
                bytes = DerCodec.first(bytes);
            }
            // A wrong password yields valid padding once in 256 times, so check the structure too.
            DerCodec.fields(bytes, 2);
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
