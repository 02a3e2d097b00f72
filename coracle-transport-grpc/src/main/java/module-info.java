/** Messages, snapshots and requests between our own nodes, and raftify's service, over gRPC. */
@SuppressWarnings("module") // The modules that get exports are built later, so the compiler cannot find them
module dev.coracle.transport.grpc {
    requires transitive dev.coracle.node;
    requires transitive dev.coracle.codec;
    requires transitive io.grpc;
    requires io.grpc.netty;
    // gRPC's and Guava's jars name no modules that they need. These two are resolved for them alone.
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
    exports dev.coracle.transport.grpc.internal.wire to
            dev.coracle.testkit;
    exports dev.coracle.transport.grpc.internal.port to
            dev.coracle.etcd;
    exports dev.coracle.transport.grpc.internal.support to
            dev.coracle.etcd;
    exports dev.coracle.transport.grpc.internal.tls to
            dev.coracle.etcd;
}
