/**
 * A gRPC transport for Raft messages, snapshots and requests between Coracle nodes, which also serves the Rust library
 * raftify's service.
 */
@SuppressWarnings("module") // The compiler cannot find the modules in "exports ... to", which are built later.
module dev.coracle.transport.grpc {
    requires transitive dev.coracle.node;
    requires transitive dev.coracle.codec;
    requires transitive io.grpc;
    requires io.grpc.netty;
    // The jars of gRPC and Guava do not declare their module dependencies. The next two modules are required only for
    // them.
    requires com.google.common.util.concurrent.internal;
    requires io.netty.codec.http2;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.transport;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.transport.grpc;
    exports dev.coracle.transport.grpc.internal.bundles to
            dev.coracle.testkit;
    exports dev.coracle.transport.grpc.internal.dial to
            dev.coracle.testkit;
    exports dev.coracle.transport.grpc.internal.endpoint to
            dev.coracle;
    exports dev.coracle.transport.grpc.internal.libraries to
            dev.coracle.etcd;
    exports dev.coracle.transport.grpc.internal.optional to
            dev.coracle;
    exports dev.coracle.transport.grpc.internal.unary to
            dev.coracle.etcd;
    exports dev.coracle.transport.grpc.internal.wire to
            dev.coracle.testkit;
    exports dev.coracle.transport.grpc.internal.port to
            dev.coracle.etcd;
    exports dev.coracle.transport.grpc.internal.spi to
            dev.coracle,
            dev.coracle.testkit;
    exports dev.coracle.transport.grpc.internal.support to
            dev.coracle.etcd;
    exports dev.coracle.transport.grpc.internal.tls to
            dev.coracle,
            dev.coracle.etcd;

    uses dev.coracle.transport.grpc.internal.optional.GrpcSupport;

    provides dev.coracle.transport.grpc.internal.optional.GrpcSupport with
            dev.coracle.transport.grpc.internal.provider.GrpcProvider;
}
