package dev.coracle.raft;

/** The kind of data in a log entry. The ordinals are the numbers on the wire. */
public enum EntryType {
    /** An entry with application data, or the empty entry that a new leader appends. */
    NORMAL("EntryNormal"),
    /** An entry that contains a {@link ConfChange}, which changes a single node. */
    CONF_CHANGE("EntryConfChange"),
    /** An entry that contains a {@link ConfChangeV2}, which may change several nodes through a joint configuration. */
    CONF_CHANGE_V2("EntryConfChangeV2");

    private final String etcdName;

    EntryType(String etcdName) {
        this.etcdName = etcdName;
    }

    /** Returns the name that etcd uses for this constant in logs and status output. */
    public String etcdName() {
        return etcdName;
    }
}
