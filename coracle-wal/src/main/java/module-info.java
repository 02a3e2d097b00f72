/** The write-ahead log and the snapshots of a node, in etcd's files. */
@SuppressWarnings("module") // The modules that a package is exported to are built later.
module dev.coracle.wal {
    requires transitive dev.coracle.node;
    requires dev.coracle.codec;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.wal;
    exports dev.coracle.wal.shared to
            dev.coracle,
            dev.coracle.cli,
            dev.coracle.commands;
}
