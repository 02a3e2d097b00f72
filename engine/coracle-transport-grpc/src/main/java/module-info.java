/** Adds gRPC to Coracle's transport, for clusters in the dialect of the Rust library raftify and for its clients. */
@SuppressWarnings("module") // The compiler cannot find the modules in "exports ... to", which are built later.
module dev.coracle.transport.grpc {
    requires transitive dev.coracle.transport.tcp;
    requires transitive io.grpc;
    requires io.grpc.netty;
    // The jars of gRPC and Guava do not declare their module dependencies. The next two modules are required only for
    // them.
    requires com.google.common.util.concurrent.internal;
    requires io.grpc.util;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.codec.http2;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.transport;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.transport.grpc;
    exports dev.coracle.transport.grpc.internal.libraries to
            dev.coracle.etcd;
    exports dev.coracle.transport.grpc.internal.unary to
            dev.coracle.etcd;

    provides dev.coracle.transport.tcp.internal.optional.GrpcSupport with
            dev.coracle.transport.grpc.internal.provider.GrpcProvider;
}
