/** The transport for Raft messages, snapshots and requests between Coracle's nodes, in frames over TCP. */
@SuppressWarnings("module") // The compiler cannot find the modules in "exports ... to", which are built later.
module dev.coracle.transport.tcp {
    requires transitive dev.coracle.node;
    requires transitive dev.coracle.codec;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.transport;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.transport.tcp;
    exports dev.coracle.transport.tcp.internal.bundles to
            dev.coracle.testkit;
    exports dev.coracle.transport.tcp.internal.calls to
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.dial to
            dev.coracle.testkit,
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.endpoint to
            dev.coracle;
    exports dev.coracle.transport.tcp.internal.local to
            dev.coracle,
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.optional to
            dev.coracle,
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.port to
            dev.coracle.etcd,
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.snapshots to
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.spi to
            dev.coracle,
            dev.coracle.testkit,
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.streams to
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.support to
            dev.coracle.etcd,
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.tls to
            dev.coracle,
            dev.coracle.etcd,
            dev.coracle.transport.grpc;
    exports dev.coracle.transport.tcp.internal.wire to
            dev.coracle.testkit,
            dev.coracle.transport.grpc;

    uses dev.coracle.transport.tcp.internal.optional.GrpcSupport;
}
