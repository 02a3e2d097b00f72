/** A node's write-ahead log and snapshot storage, in etcd's file formats. */
@SuppressWarnings("module") // The compiler cannot find the modules in "exports ... to", which are built later.
module dev.coracle.wal {
    requires transitive dev.coracle.node;
    requires dev.coracle.codec;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.wal;
    exports dev.coracle.wal.internal.tools to
            dev.coracle,
            dev.coracle.benchmarks,
            dev.coracle.commands,
            dev.coracle.examples;
    exports dev.coracle.wal.shared to
            dev.coracle,
            dev.coracle.cli,
            dev.coracle.commands;
}
