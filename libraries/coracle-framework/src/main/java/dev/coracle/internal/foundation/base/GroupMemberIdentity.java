package dev.coracle.internal.foundation.base;

import dev.coracle.codec.Dialect;

/**
 * The identity of a member within its group, which does not change while the member runs.
 *
 * @param kind the kind of application that the group runs; see {@link ApplicationKindCompatibility}
 * @param id the member's ID
 * @param incarnation the ID of the member's data directory
 */
public record GroupMemberIdentity(
        Dialect dialect, long clusterId, String clusterName, String kind, long id, long incarnation) {}
