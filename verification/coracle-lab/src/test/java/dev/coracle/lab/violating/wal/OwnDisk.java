package dev.coracle.lab.violating.wal;

import dev.coracle.lab.violating.node.Disk;
import dev.coracle.lab.violating.node.RaftNode;
import java.util.function.Supplier;

class OwnDisk implements Disk {
    @Override
    public void sync() {}

    RaftNode construct() {
        return new RaftNode();
    }

    Supplier<RaftNode> constructByReference() {
        return RaftNode::new;
    }
}
