package dev.coracle;

import dev.coracle.internal.base.Logging;
import dev.coracle.internal.tls.LoggingTrustManager;
import dev.coracle.internal.tls.PemFile;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS with certificates in PEM files, for both sides of every connection: each must have a certificate that one of the
 * authorities has signed. Files that change are read again within ten seconds, and count for new connections; as long as they
 * cannot be read, or do not fit together, the certificates before stay in force.
 *
 * <pre>{@code
 * builder.tls(TlsFiles.of(Path.of("member.pem"), Path.of("member.key"), Path.of("authorities.pem")));
 * }</pre>
 */
public final class TlsFiles {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Has the one worker of the process that looks for changes, once there are files. */
    private static final class Watcher {
        static final World.Worker WORKER = World.real().threads().worker("coracle-certificates");
    }

    private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
    private final AdvancedTlsX509TrustManager trusted;
    private final Reload reload;

    private TlsFiles(Sources files) throws IOException {
        try {
            trusted = AdvancedTlsX509TrustManager.newBuilder()
                    .setVerification(AdvancedTlsX509TrustManager.Verification.CERTIFICATE_AND_HOST_NAME_VERIFICATION)
                    .build();
            List<FileTime> times = files.times();
            files.load(keys, trusted);
            reload = new Reload(files, new WeakReference<>(keys), new WeakReference<>(trusted), times);
            Watcher.WORKER.schedule(reload, PERIOD_NANOS);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(files + ": " + e.getMessage(), e);
        }
    }

    /**
     * Reads the files.
     *
     * @param certificate the certificate of this member or client, followed by those between it and the authority
     * @param key its private key: PKCS #8, not encrypted
     * @param authorities the certificates of which one must have signed the other side's
     * @throws IOException if a file cannot be read
     * @throws IllegalArgumentException if a file holds something else, or the key belongs to another certificate
     */
    public static TlsFiles of(Path certificate, Path key, Path authorities) throws IOException {
        return new TlsFiles(new Sources(certificate, key, authorities));
    }

    /** Reads the files again if they have changed. Happens by itself, every now and then. */
    void refresh() {
        reload.look();
    }

    /** For the connections that others open. */
    public ServerCredentials server() {
        return TlsServerCredentials.newBuilder()
                .keyManager(keys)
                .trustManager(new LoggingTrustManager(trusted))
                .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
                .build();
    }

    /** For the connections that this side opens. */
    public ChannelCredentials channel() {
        return TlsChannelCredentials.newBuilder()
                .keyManager(keys)
                .trustManager(new LoggingTrustManager(trusted))
                .build();
    }

    /** The three files. */
    private record Sources(Path certificate, Path key, Path authorities) {
        List<FileTime> times() throws IOException {
            List<FileTime> times = new ArrayList<>();
            for (Path file : List.of(certificate, key, authorities)) {
                times.add(PemFile.lastModified(file));
            }
            return times;
        }

        void load(AdvancedTlsX509KeyManager keys, AdvancedTlsX509TrustManager trusted)
                throws IOException, GeneralSecurityException {
            PemFile identity = PemFile.read(certificate);
            var chain = identity.certificates();
            var privateKey = PemFile.read(key).privateKey(chain[0]);
            var signers = PemFile.read(authorities).certificates();
            keys.updateIdentityCredentials(chain, privateKey);
            trusted.updateTrustCredentials(signers);
        }
    }

    /** Reads the files again when they have changed, as long as somebody uses the certificates. */
    private static final class Reload implements Runnable {
        private final Sources files;
        private final WeakReference<AdvancedTlsX509KeyManager> keys;
        private final WeakReference<AdvancedTlsX509TrustManager> trusted;
        private List<FileTime> times;

        Reload(
                Sources files,
                WeakReference<AdvancedTlsX509KeyManager> keys,
                WeakReference<AdvancedTlsX509TrustManager> trusted,
                List<FileTime> times) {
            this.files = files;
            this.keys = keys;
            this.trusted = trusted;
            this.times = times;
        }

        @Override
        public void run() {
            if (look()) {
                Watcher.WORKER.schedule(this, PERIOD_NANOS);
            }
        }

        /** Reads what has changed; returns whether somebody uses the certificates. */
        boolean look() {
            AdvancedTlsX509KeyManager usedKeys = keys.get();
            AdvancedTlsX509TrustManager usedTrusted = trusted.get();
            if (usedKeys == null || usedTrusted == null) {
                return false;
            }
            try {
                List<FileTime> now = files.times();
                if (!now.equals(times)) {
                    files.load(usedKeys, usedTrusted);
                    times = now;
                    LOG.info("{} and the files beside it were read again", files.certificate);
                }
            } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
                LOG.warn("the certificates before stay in force: {}", e.getMessage());
            }
            return true;
        }
    }
}
