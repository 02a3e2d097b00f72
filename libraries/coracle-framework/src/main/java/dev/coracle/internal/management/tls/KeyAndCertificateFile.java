package dev.coracle.internal.management.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The certificates and the private key in one file: PEM (RFC 7468), a PKCS #12 or JKS key store, or certificates in DER.
 * Unusable contents cause an {@link IllegalArgumentException} that names the file.
 */
final class KeyAndCertificateFile {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Za-z0-9 .#]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);
    private static final Pattern CERTIFICATE_LABEL = Pattern.compile(".*CERTIFICATE|PKCS ?#?7.*|CMS");
    private static final String REENCRYPT = ". Convert it with openssl pkcs8 -topk8 -v2 aes256";

    private record Block(String label, String body) {}

    private final Path path;
    private final String password;
    private final boolean truncated;
    private final List<Block> blocks = new ArrayList<>();
    private final List<X509Certificate> certificates = new ArrayList<>();

    /** The certificates that a key store marks as trusted. */
    private final List<X509Certificate> trusted = new ArrayList<>();

    private final List<String> keyAliases = new ArrayList<>();
    private @Nullable KeyStore store;

    /** Parses a file's bytes. The password is empty if none was given. */
    KeyAndCertificateFile(Path path, byte[] bytes, String password) {
        this.path = path;
        this.password = password;
        // PEM blocks are ASCII. Whatever surrounds them is ignored, such as a byte order mark or OpenSSL's comments.
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        int end = 0;
        for (Matcher matcher = BLOCK.matcher(text); matcher.find(); end = matcher.end()) {
            blocks.add(new Block(matcher.group(1), matcher.group(2)));
        }
        truncated = text.indexOf("-----BEGIN", end) >= 0;
        try {
            blocks.forEach(this::addPem);
            if (blocks.isEmpty()) {
                addBinary(bytes);
            }
        } catch (StackOverflowError e) {
            // The JDK's BER parser is recursive, so deeply nested input overflows the stack.
            throw invalid("holds elements that are nested too deeply for certificates or keys");
        }
    }

    private void addPem(Block block) {
        try {
            if (CERTIFICATE_LABEL.matcher(block.label).matches()) {
                addCertificates(Base64.getMimeDecoder().decode(block.body));
            }
        } catch (CertificateException | RuntimeException e) {
            throw invalid("holds a damaged certificate, number " + (certificates.size() + 1) + ": " + e.getMessage());
        }
    }

    private void addBinary(byte[] bytes) {
        try {
            addCertificates(bytes);
        } catch (CertificateException | RuntimeException notCertificates) {
            addStore(bytes);
        }
    }

    /** Adds consecutive certificates, or those of a PKCS #7 bundle. */
    private void addCertificates(byte[] bytes) throws CertificateException {
        CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(bytes))
                .forEach(found -> certificates.add((X509Certificate) found));
    }

    private void addStore(byte[] bytes) {
        try {
            // This type also reads JKS. Never pass null as the password, which would skip the integrity check.
            store = KeyStore.getInstance("PKCS12");
            store.load(new ByteArrayInputStream(bytes), password.toCharArray());
            for (String alias : Collections.list(store.aliases())) {
                Certificate[] chain = store.getCertificateChain(alias);
                if (store.isCertificateEntry(alias)) {
                    trusted.add((X509Certificate) store.getCertificate(alias));
                } else if (!store.entryInstanceOf(alias, KeyStore.SecretKeyEntry.class)) {
                    keyAliases.add(alias);
                    for (int i = 0; chain != null && i < chain.length; i++) {
                        certificates.add((X509Certificate) chain[i]);
                    }
                }
            }
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            if (e.getCause() instanceof UnrecoverableKeyException) {
                boolean isAscii = StandardCharsets.US_ASCII.newEncoder().canEncode(password);
                throw invalid("holds a key store: "
                        + (isAscii ? passwordAdvice() : "the password is wrong, or this JDK needs one in ASCII"));
            }
            throw invalid("holds no certificates or keys that can be read (" + e
                    + "). It must be PEM, PKCS #12, JKS, or certificates in DER. If it is PEM, save it as UTF-8");
        }
        certificates.addAll(trusted);
        if (certificates.isEmpty() && keyAliases.isEmpty()) {
            throw invalid(
                    "holds nothing that Java reads: it ignores a key store's unencrypted keys, and authorities that"
                            + " are not marked as trusted. Convert it to PEM with openssl pkcs12");
        }
    }

    /** Returns whether the file ends inside a PEM block. */
    boolean isTruncated() {
        return truncated;
    }

    /** Returns a key store's trusted entries if it has any, and otherwise all certificates. */
    List<X509Certificate> authorities() {
        return trusted.isEmpty() ? certificates() : trusted;
    }

    /** Returns all certificates in the file. Throws if there are none. */
    List<X509Certificate> certificates() {
        if (certificates.isEmpty()) {
            throw invalid("holds no certificates; a PEM file must have a line with BEGIN CERTIFICATE");
        }
        return certificates;
    }

    /** Returns the private key, decrypted, in PKCS #8, PKCS #1 or SEC1 form. In PEM, the first key counts. */
    byte[] key() {
        if (store != null && !keyAliases.isEmpty()) {
            return keyIn(store);
        }
        return keyIn(blocks.stream()
                .filter(block -> block.label.endsWith("PRIVATE KEY"))
                .findFirst()
                .orElseThrow(() -> invalid("holds no private key that can be read"
                        + (blocks.isEmpty() ? "" : "; it has " + blocks.get(0).label)
                        + ". Name the file with the key: PEM, PKCS #12 or JKS")));
    }

    private byte[] keyIn(KeyStore keys) {
        // The entries have no order that would determine which key to use.
        if (keyAliases.size() > 1) {
            throw invalid("holds several keys, but must hold one: copy it with keytool -importkeystore -srcalias");
        }
        try {
            return keys.getKey(keyAliases.get(0), password.toCharArray()).getEncoded();
        } catch (GeneralSecurityException | RuntimeException e) {
            throw invalid(
                    "holds a key that the store's password does not open. Give both the same password with keytool");
        }
    }

    private byte[] keyIn(Block block) {
        if (block.body.contains("DEK-Info:")) {
            throw invalid("holds a key with OpenSSL's traditional encryption, which is not supported" + REENCRYPT);
        }
        boolean encrypted = block.label.equals("ENCRYPTED PRIVATE KEY");
        try {
            byte[] bytes = Base64.getMimeDecoder().decode(block.body);
            byte[] key = encrypted ? KeyDecryption.pkcs8(bytes, password) : bytes;
            // A wrong password yields valid padding once in 256 times, so check the structure too.
            DerCodec.fields(key, 2);
            return key;
        } catch (NoSuchAlgorithmException e) {
            throw invalid("holds a key whose encryption is not supported: " + e.getMessage() + REENCRYPT);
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
