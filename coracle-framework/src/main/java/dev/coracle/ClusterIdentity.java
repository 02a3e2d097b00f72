package dev.coracle;

/**
 * The id and name of a cluster, and how a client finds them out.
 *
 * @param id 0 if unknown
 * @param name empty if unknown
 */
record ClusterIdentity(long id, String name) {
    static final ClusterIdentity UNKNOWN = new ClusterIdentity(0, "");

    /** Validates the setting {@code clusterName} of a client. */
    static String requireName(String value) {
        if (value.isBlank()) {
            throw new IllegalArgumentException("clusterName: \"" + value + "\" must not be blank");
        }
        return value;
    }
}
