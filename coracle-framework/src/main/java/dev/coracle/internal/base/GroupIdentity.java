package dev.coracle.internal.base;

import dev.coracle.codec.Dialect;

/**
 * Who a member is in its group. Constant while it runs.
 *
 * @param kind what the group runs; see {@link Kinds}
 * @param id the member's id
 * @param incarnation identifies the member's data directory
 */
public record GroupIdentity(
        Dialect dialect, long clusterId, String clusterName, String kind, long id, long incarnation) {}
