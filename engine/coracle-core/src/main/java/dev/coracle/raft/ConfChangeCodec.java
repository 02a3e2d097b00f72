package dev.coracle.raft;

/**
 * Encodes and decodes cluster configuration changes. The Raft core needs a codec to read proposed changes, and to
 * create the change that leaves a joint configuration. The codec is pluggable because etcd and raft-rs use different
 * encodings.
 */
public interface ConfChangeCodec {
    /** Encodes a single-node change in the older format. */
    byte[] encode(ConfChange change);

    /** Encodes a change in the {@link ConfChangeV2} format. */
    byte[] encode(ConfChangeV2 change);

    /**
     * Decodes the data of an entry of type {@link EntryType#CONF_CHANGE}.
     *
     * @throws MalformedException if the data is not a valid change
     */
    ConfChange decode(byte[] data) throws MalformedException;

    /**
     * Decodes the data of an entry of type {@link EntryType#CONF_CHANGE_V2}.
     *
     * @throws MalformedException if the data is not a valid change
     */
    ConfChangeV2 decodeV2(byte[] data) throws MalformedException;

    /**
     * Decodes the change in an entry, in the format that the entry's type indicates. An entry without data is an empty
     * change.
     */
    default ConfChangeV2 decode(Entry entry) throws MalformedException {
        byte[] data = entry.data() == null ? new byte[0] : entry.data();
        return entry.type() == EntryType.CONF_CHANGE ? decode(data).asV2() : decodeV2(data);
    }

    /** Thrown if bytes are not a valid configuration change. */
    final class MalformedException extends Exception {
        private static final long serialVersionUID = 1L;

        /** Creates an exception with the given detail message. */
        public MalformedException(String message) {
            super(message);
        }
    }
}
