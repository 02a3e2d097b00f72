/** A byte-compatible implementation of etcd's rafthttp protocol, built on Netty. */
module dev.coracle.transport.http {
    requires transitive dev.coracle.node;
    requires dev.coracle.codec;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.codec.http;
    requires io.netty.common;
    requires transitive io.netty.handler;
    requires io.netty.resolver;
    requires io.netty.transport;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.transport.http;
}
