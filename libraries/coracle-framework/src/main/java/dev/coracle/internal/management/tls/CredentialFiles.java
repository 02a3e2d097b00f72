package dev.coracle.internal.management.tls;

import dev.coracle.node.Clock;
import dev.coracle.node.text.Utf8Text;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Loads {@link ReloadableCredentials} from files, and reloads them when the files change. */
public final class CredentialFiles {

    private static final int MAX_FILE_BYTES = 16 << 20;
    private static final int MAX_POSTPONED_POLLS = 2;

    private interface Step {
        void run() throws IOException;
    }

    private final @Nullable Path certificate;
    private final @Nullable Path key;
    private final Path authorities;
    private final @Nullable Path passwordFile;
    private final String password;
    private final boolean shared;

    /** The modification time, size and identity of each file at the last successful read. */
    private List<String> stamps = List.of();

    /** The modification time, size and identity of each file at the previous poll. */
    private List<String> polled = List.of();

    private int postponed;

    /**
     * Creates a loader for the given files.
     *
     * @param certificate the certificate file, or null for a client that presents no certificate
     * @param key the private key file, or null if the key is in the certificate file
     * @param password the password to use if there is no password file; empty for none
     */
    public CredentialFiles(
            @Nullable Path certificate,
            @Nullable Path key,
            Path authorities,
            @Nullable Path passwordFile,
            String password) {
        this(certificate, key, authorities, passwordFile, password, false);
    }

    /** Creates a loader for a shared TLS file, which has this process's key and all the certificates that it trusts. */
    public CredentialFiles(Path sharedFile) {
        this(sharedFile, null, sharedFile, null, "", true);
    }

    private CredentialFiles(
            @Nullable Path certificate,
            @Nullable Path key,
            Path authorities,
            @Nullable Path passwordFile,
            String password,
            boolean shared) {
        this.shared = shared;
        this.certificate = certificate;
        this.key = key;
        this.authorities = authorities;
        this.passwordFile = passwordFile;
        this.password = password;
    }

    public synchronized ReloadableCredentials load(Clock clock) throws IOException {
        stamps = stamps();
        polled = stamps;
        // Read the password only once, because its file may be a pipe.
        String secret = password();
        return new ReloadableCredentials(keys(secret, false), trust(secret, false), clock);
    }

    /**
     * Checks the files for changes, and reloads the credentials once the files have stopped changing or have kept
     * changing for a few polls. The delay avoids reading a partly written file. If a certificate authority were missing
     * from such a file, the connections that rely on that authority would be closed.
     */
    public synchronized void poll(ReloadableCredentials credentials) {
        List<String> before = polled;
        polled = stamps();
        if (polled.equals(before) || ++postponed > MAX_POSTPONED_POLLS) {
            postponed = 0;
            reload(credentials);
        }
    }

    /**
     * Reloads the credentials if one of their files has changed. The trusted certificate authorities and this node's
     * key are loaded independently. An authority can therefore be removed even while the key file is invalid.
     */
    public synchronized void reload(ReloadableCredentials credentials) {
        List<String> current = stamps();
        if (current.equals(stamps)) {
            return;
        }
        Set<String> errors = new LinkedHashSet<>();
        for (Step step : List.<Step>of(
                () -> credentials.offer(trust(password(), true)), () -> credentials.offer(keys(password(), true)))) {
            try {
                step.run();
            } catch (IOException | IllegalArgumentException e) {
                errors.add(String.valueOf(e.getMessage()));
            }
        }
        stamps = errors.isEmpty() ? current : List.of();
        credentials.reloaded(List.copyOf(errors));
    }

    private List<String> stamps() {
        return Stream.of(certificate, key, authorities, passwordFile)
                .filter(Objects::nonNull)
                .map(CredentialFiles::stamp)
                .toList();
    }

    private static String stamp(Path path) {
        try {
            BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
            return file.isRegularFile() ? file.lastModifiedTime() + " " + file.size() + " " + file.fileKey() : "";
        } catch (IOException e) {
            return e.toString();
        }
    }

    private String password() throws IOException {
        if (passwordFile == null) {
            return password;
        }
        return Utf8Text.decode(passwordFile, read(passwordFile))
                .lines()
                .findFirst()
                .orElse("");
    }

    private X509ExtendedKeyManager keys(String secret, boolean reloading) throws IOException {
        if (certificate == null) {
            return KeyManagerBuilder.none();
        }
        KeyAndCertificateFile file = parse(certificate, secret, reloading);
        return KeyManagerBuilder.manager(key == null ? file : parse(key, secret, reloading), file.certificates());
    }

    private X509ExtendedTrustManager trust(String secret, boolean reloading) throws IOException {
        KeyAndCertificateFile file = parse(authorities, secret, reloading);
        if (shared) {
            return new PinnedTrustManager(authorities, file.certificates());
        }
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (X509Certificate authority : file.authorities()) {
                store.setCertificateEntry(Integer.toString(store.size()), authority);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException e) {
            throw file.invalid("contains invalid CA certificates: " + e.getMessage());
        }
    }

    /**
     * Parses a key or certificate file. During a reload, a truncated file is refused, so that the previous credentials
     * stay in use. At startup there are no previous credentials, so the complete PEM blocks of a truncated file are
     * used.
     */
    private static KeyAndCertificateFile parse(Path path, String secret, boolean reloading) throws IOException {
        KeyAndCertificateFile file = new KeyAndCertificateFile(path, read(path), secret);
        if (reloading && file.isTruncated()) {
            throw file.invalid("is truncated: its last BEGIN line has no END line");
        }
        return file;
    }

    private static byte[] read(Path path) throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new IllegalArgumentException(
                        path + " has more than " + MAX_FILE_BYTES + " bytes, too many for keys or certificates");
            }
            return bytes;
        } catch (NoSuchFileException e) {
            throw new IOException("there is no file " + path, e);
        } catch (IOException e) {
            throw new IOException(
                    path + " cannot be read: "
                            + (e instanceof AccessDeniedException ? "permission denied" : e.getMessage()),
                    e);
        }
    }
}
