package dev.coracle.transport.tcp;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.HostPort;
import dev.coracle.testsupport.Keytool;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/** Whether the connections of a test use TLS, with one certificate for all parties. */
public enum Security {
    PLAINTEXT,
    TLS;

    private record Keys(KeyManager[] identity, TrustManager[] trusted, SSLContext context) {
        static final Keys SHARED = create();

        private static Keys create() {
            try {
                String password = "only a test";
                Path file = Files.createTempDirectory("keys").resolve("node.p12");
                KeyStore store = KeyStore.getInstance(
                        Keytool.selfSigned(file, password, "node", "node").toFile(), password.toCharArray());
                Files.delete(file);
                Files.delete(file.getParent());
                KeyManagerFactory identity = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
                identity.init(store, password.toCharArray());
                TrustManagerFactory trusted =
                        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
                trusted.init(store);
                SSLContext context = SSLContext.getInstance("TLS");
                context.init(identity.getKeyManagers(), trusted.getTrustManagers(), null);
                return new Keys(identity.getKeyManagers(), trusted.getTrustManagers(), context);
            } catch (IOException | InterruptedException | GeneralSecurityException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    public TcpSettingsBuilder config(long id, String address, SnapshotStore snapshots) {
        TcpSettingsBuilder config = TcpTransportTest.config(id, address, snapshots);
        return this == PLAINTEXT ? config : config.tls(channel(), channel());
    }

    /** Returns the credentials, or null for plaintext. */
    public TlsCredentials channel() {
        return this == PLAINTEXT
                ? null
                : new TlsCredentials((X509ExtendedKeyManager) Keys.SHARED.identity[0], (X509ExtendedTrustManager)
                        Keys.SHARED.trusted[0]);
    }

    public ServerSocket listen() throws IOException {
        ServerSocketFactory factory =
                this == PLAINTEXT ? ServerSocketFactory.getDefault() : Keys.SHARED.context.getServerSocketFactory();
        return factory.createServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
    }

    /** Opens a socket for frames. Its receive buffer is small, so that the node soon has to wait for the reader. */
    public Socket connect(String address) throws IOException {
        HostPort node = HostPort.parse(address, "address");
        Socket socket = new Socket();
        socket.setReceiveBufferSize(4096);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(60_000);
        socket.connect(new InetSocketAddress(node.host(), node.port()));
        if (this == PLAINTEXT) {
            return socket;
        }
        SSLSocket secured =
                (SSLSocket) Keys.SHARED.context.getSocketFactory().createSocket(socket, node.host(), node.port(), true);
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"coracle"});
        secured.setSSLParameters(parameters);
        return secured;
    }
}
