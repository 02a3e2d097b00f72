package dev.coracle.transport.tcp.internal.optional;

import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.calls.RequestDispatcher;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.calls.UnaryCaller;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.port.GrpcAcceptor;
import dev.coracle.transport.tcp.internal.snapshots.OutgoingSnapshot;
import dev.coracle.transport.tcp.internal.snapshots.SnapshotTransferResources;
import dev.coracle.transport.tcp.internal.streams.PeerLink;
import dev.coracle.transport.tcp.internal.streams.SingleGroupSendQueue;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import java.io.IOException;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The transport's use of gRPC, which the optional module {@code coracle-transport-grpc} provides. */
public interface GrpcSupport {
    /** The provider, if the application has the module. */
    Optional<GrpcSupport> INSTALLED = ServiceLoader.load(GrpcSupport.class, GrpcSupport.class.getClassLoader())
            .findFirst()
            .or(GrpcSupport::findByName);

    /** The end of a sentence about a feature that is not available without the module. */
    String NEEDS_MODULE = "needs the dependency dev.coracle:coracle-transport-grpc, which this application lacks";

    /** Finds the provider in a fat jar from which the service files have been dropped. */
    private static Optional<GrpcSupport> findByName() {
        try {
            return Optional.of(Class.forName("dev.coracle.transport.grpc.internal.provider.GrpcProvider")
                    .asSubclass(GrpcSupport.class)
                    .getConstructor()
                    .newInstance());
        } catch (ReflectiveOperationException absent) {
            return Optional.empty();
        }
    }

    /** The outgoing calls of a node or client. */
    interface Caller extends UnaryCaller {
        /** Creates the link to a peer in raftify's dialect. */
        PeerLink newLink(TcpSettings config, SingleGroupSendQueue queue, SingleThreadScheduler scheduler, long peer);

        /** Creates the transfer of a snapshot to a peer in raftify's dialect. */
        OutgoingSnapshot newTransfer(
                TcpSettings config,
                SnapshotTransferResources resources,
                LocalGroupRegistration group,
                Message.InstallSnapshot message,
                Supplier<@Nullable String> address);
    }

    /** The parts of a node that serve gRPC calls as well as frames. */
    record Services(
            TcpSettings config,
            NetworkThreads threads,
            SnapshotTransferResources transfers,
            LocalGroupRegistry groups,
            PeerHandshakeValidator admission,
            RequestDispatcher dispatcher) {}

    /**
     * Creates a caller that counts its calls toward the limits of {@code client}.
     *
     * @param credentials the TLS credentials, or null for unencrypted connections
     * @throws IllegalStateException if the application's gRPC libraries are incompatible with each other
     */
    Caller newCaller(
            @Nullable TlsCredentials credentials,
            NetworkThreads threads,
            Dialer dialer,
            RpcClient client,
            int maxFrameBytes);

    /** Starts a server for the sockets that begin with gRPC. It has no port of its own. */
    GrpcAcceptor serve(Services services) throws IOException;
}
