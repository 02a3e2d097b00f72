/** Exposes a Coracle store through etcd's v3 API. */
module dev.coracle.etcd {
    requires transitive dev.coracle.store;
    requires transitive dev.coracle.transport.grpc;
    requires com.google.gson;
    requires io.grpc.netty;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.codec.http;
    requires io.netty.codec.http2;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.transport;
    requires org.pcollections;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.etcd;
}
