package dev.coracle.internal.requests.rpc;

/**
 * The ID and name of a cluster.
 *
 * @param id the cluster ID, or 0 if unknown
 * @param name the cluster name, or empty if unknown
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
