package dev.coracle;

/**
 * Determines the revision number at which a key-value store continues after a restore or recovery. The lost cluster may
 * have issued revisions that the restored data does not contain. Revisions also serve as fencing tokens and must not be
 * reused, so the store has to skip ahead to a higher number.
 */
public enum StoreRevisions {
    /**
     * After a restore or recovery, the key-value store's revision number jumps to the current time in microseconds
     * since the epoch, a 16-digit number. This is the default. It has no effect on applications other than the store.
     */
    LARGE,

    /**
     * After a restore or recovery, the key-value store's revision number jumps to ten times the current time in
     * milliseconds since the epoch. These revisions stay below 10<sup>14</sup>. Use this policy for clients that round
     * larger numbers, such as Lua scripts. The restore or recovery is refused if the data does not belong to a
     * key-value store, or already contains the 16-digit revisions of the {@link #LARGE} policy.
     *
     * <p>This policy is unsafe in two cases, because new fencing tokens would be lower than tokens that the store has
     * already issued:
     *
     * <ul>
     *   <li>The store has used {@code LARGE} revisions at any time, even if only after the backup was taken.
     *   <li>The store has averaged more than 10,000 revisions per second since an earlier restore or recovery.
     * </ul>
     */
    SMALL
}
