package dev.coracle;

/**
 * The policy for the revisions and fencing tokens at which a store continues after a restore or recovery. The numbers
 * must jump ahead, because the lost cluster may have issued revisions after the last surviving one.
 */
public enum StoreRevisions {
    /**
     * Revisions continue at the current time in microseconds since the epoch, a 16-digit number. This is the default.
     * It has no effect on applications other than the store.
     */
    LARGE,

    /**
     * Revisions continue at ten times the current time in milliseconds since the epoch, which stays below
     * 10<sup>14</sup>. Use this for clients that round larger numbers, such as Lua scripts. The restore or recovery is
     * refused if the data is not a store's, or already has large revisions.
     *
     * <p>Fencing tokens go backward if the store has ever used {@link #LARGE} revisions, even after the backup was
     * taken. They also do so if the store has averaged more than 10,000 revisions per second since an earlier restore
     * or recovery.
     */
    SMALL
}
