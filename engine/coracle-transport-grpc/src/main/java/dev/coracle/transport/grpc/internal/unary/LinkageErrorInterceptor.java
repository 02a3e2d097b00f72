package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

/**
 * An interceptor that checks whether a call has failed because of a {@link LinkageError}, which indicates incompatible
 * libraries. Without this check, the failure would look like a broken connection.
 */
record LinkageErrorInterceptor(NetworkThreads threads) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel channel) {
        return new SimpleForwardingClientCall<>(channel.newCall(method, options)) {
            @Override
            public void start(Listener<R> listener, Metadata headers) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                threads.checkLinkage(status.getCause());
                                super.onClose(status, trailers);
                            }
                        },
                        headers);
            }
        };
    }
}
