package dev.coracle.transport.grpc.internal.provider;

import dev.coracle.transport.grpc.internal.libraries.LibraryCompatibilityCheck;
import dev.coracle.transport.grpc.internal.raftify.RaftService;
import dev.coracle.transport.grpc.internal.raftify.RaftServiceMethods;
import dev.coracle.transport.grpc.internal.unary.GrpcCredentials;
import dev.coracle.transport.grpc.internal.unary.UnaryMethods;
import dev.coracle.transport.grpc.internal.unary.UnaryServer;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import dev.coracle.transport.tcp.internal.port.GrpcAcceptor;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The service provider through which the transport finds this module. */
public final class GrpcProvider implements GrpcSupport {
    @Override
    public Caller newCaller(
            @Nullable TlsCredentials credentials,
            NetworkThreads threads,
            Dialer dialer,
            RpcClient client,
            int maxFrameBytes) {
        LibraryCompatibilityCheck.prepare(false);
        return new GrpcEndpoint(GrpcCredentials.forChannel(credentials), threads, dialer, client, maxFrameBytes);
    }

    @Override
    public GrpcAcceptor serve(Services services) throws IOException {
        LibraryCompatibilityCheck.prepare(true);
        UnaryMethods methods = new UnaryMethods(services.dispatcher());
        RaftService raftify = new RaftService(
                services.config(),
                services.groups(),
                services.transfers().scheduler(),
                services.transfers().disk(),
                services.admission(),
                methods);
        return new UnaryServer(services, methods, raftify.definition(), RaftServiceMethods.SEND_MESSAGE);
    }
}
