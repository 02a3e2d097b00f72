package dev.coracle.transport.grpc.internal.libraries;

import dev.coracle.node.transport.DaemonThreadFactory;
import dev.coracle.node.transport.TerminationWaiter;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultEventLoopGroup;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalServerChannel;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2StreamFrame;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Makes one test gRPC call within this process, without a socket, to verify that the gRPC and Netty libraries work
 * together.
 */
final class GrpcSelfCheck {
    private static final String SERVICE = "coracle.Rehearsal";

    private static final MethodDescriptor.Marshaller<String> ONE_BYTE = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(String value) {
            return new ByteArrayInputStream(new byte[1]);
        }

        @Override
        public String parse(InputStream stream) {
            return "";
        }
    };

    private static final MethodDescriptor<String, String> ECHO = MethodDescriptor.newBuilder(ONE_BYTE, ONE_BYTE)
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(SERVICE + "/Echo")
            .build();

    private GrpcSelfCheck() {}

    /**
     * Makes the test call and completes {@code outcome} with its result. Returns as soon as {@code outcome} is
     * complete, even if another thread has completed it.
     *
     * @param withServer whether to test gRPC's server as well as its client. The server can be broken by incompatible
     *     libraries even if the client works
     */
    // Uses the deprecated DefaultEventLoopGroup, because Netty 4.1 lacks its replacement.
    @SuppressWarnings("deprecation")
    static void run(boolean withServer, CompletableFuture<Void> outcome) throws IOException {
        EventLoopGroup loop = new DefaultEventLoopGroup(1, DaemonThreadFactory.named("coracle-grpc-check"));
        try {
            if (withServer) {
                Server server = serve(loop);
                try {
                    call(server.getListenSockets().get(0), loop, outcome);
                } finally {
                    server.shutdown();
                }
            } else {
                Channel listening = serveWithoutGrpc(loop);
                try {
                    call(listening.localAddress(), loop, outcome);
                } finally {
                    var unused = listening.close();
                }
            }
        } finally {
            var unused = loop.shutdownGracefully(200, 2_000, TimeUnit.MILLISECONDS);
        }
    }

    private static Server serve(EventLoopGroup loop) throws IOException {
        return NettyServerBuilder.forAddress(LocalAddress.ANY, InsecureServerCredentials.create())
                .channelType(LocalServerChannel.class)
                // Unset gRPC's default keepalive option, because Netty would warn that in-process channels do not
                // support it.
                .withChildOption(ChannelOption.SO_KEEPALIVE, null)
                .bossEventLoopGroup(loop)
                .workerEventLoopGroup(loop)
                .directExecutor()
                .addService(ServerServiceDefinition.builder(SERVICE)
                        .addMethod(ECHO, (call, headers) -> echo(call))
                        .build())
                .build()
                .start();
    }

    private static ServerCall.Listener<String> echo(ServerCall<String, String> call) {
        call.request(1);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(String message) {
                call.sendHeaders(new Metadata());
                call.sendMessage(message);
                call.close(Status.OK, new Metadata());
            }
        };
    }

    private static Channel serveWithoutGrpc(EventLoopGroup loop) {
        return new ServerBootstrap()
                .group(loop)
                .channel(LocalServerChannel.class)
                .childHandler(new ChannelInitializer<LocalChannel>() {
                    @Override
                    protected void initChannel(LocalChannel channel) {
                        channel.pipeline()
                                .addLast(Http2FrameCodecBuilder.forServer().build(), new PlainEcho());
                    }
                })
                .bind(LocalAddress.ANY)
                .syncUninterruptibly()
                .channel();
    }

    /**
     * A minimal HTTP/2 handler that answers any gRPC request with an empty message, so that gRPC's client can be tested
     * without gRPC's server.
     */
    private static final class PlainEcho extends SimpleChannelInboundHandler<Http2DataFrame> {
        private static final int MESSAGE_HEAD_BYTES = 5;

        @Override
        protected void channelRead0(ChannelHandlerContext context, Http2DataFrame request) {
            if (request.isEndStream()) {
                Http2Headers head = new DefaultHttp2Headers().status("200").set("content-type", "application/grpc");
                for (Http2StreamFrame frame : List.of(
                        new DefaultHttp2HeadersFrame(head),
                        new DefaultHttp2DataFrame(Unpooled.wrappedBuffer(new byte[MESSAGE_HEAD_BYTES])),
                        new DefaultHttp2HeadersFrame(new DefaultHttp2Headers().set("grpc-status", "0"), true))) {
                    var unused = context.writeAndFlush(frame.stream(request.stream()));
                }
            }
        }
    }

    private static void call(SocketAddress address, EventLoopGroup loop, CompletableFuture<Void> outcome) {
        ManagedChannel channel = NettyChannelBuilder.forAddress(address, InsecureChannelCredentials.create())
                .channelType(LocalChannel.class)
                .withOption(ChannelOption.SO_KEEPALIVE, null)
                .eventLoopGroup(loop)
                .directExecutor()
                .offloadExecutor(loop)
                .disableRetry()
                .build();
        try {
            ClientCall<String, String> call = channel.newCall(ECHO, CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            if (status.isOk()) {
                                outcome.complete(null);
                            } else {
                                outcome.completeExceptionally(status.asException());
                            }
                        }
                    },
                    new Metadata());
            call.request(1);
            call.sendMessage("");
            call.halfClose();
            outcome.exceptionally(failure -> null).join();
            TerminationWaiter.upTo(1_000, channel.shutdown()::awaitTermination);
        } finally {
            channel.shutdownNow();
        }
    }
}
