package dev.coracle.internal.rpc;

/**
 * The id and name of a cluster.
 *
 * @param id 0 if unknown
 * @param name empty if unknown
 */
public record ClusterIdentity(long id, String name) {
    public static final ClusterIdentity UNKNOWN = new ClusterIdentity(0, "");

    /** Validates the setting {@code clusterName} of a client. */
    public static String requireName(String value) {
        if (value.isBlank()) {
            throw new IllegalArgumentException("clusterName: \"" + value + "\" must not be blank");
        }
        return value;
    }
}
