package dev.coracle;

/**
 * Where the revisions and fencing tokens of a store go on after a restore or a recovery. They jump, because the lost cluster may
 * have used any revision after the last one that has survived.
 */
public enum StoreRevisions {
    /** At the time in microseconds since 1970, which has 16 digits. This is the default, and means nothing to other applications. */
    LARGE,

    /**
     * At ten for each millisecond since 1970, which stays below 10<sup>14</sup>. It is for clients that round longer numbers, such
     * as those in Lua. Tokens fall if the store has ever run with {@link #LARGE} ones, even after the backup was taken, or if it has
     * made more than 10,000 revisions a second, on average, since an earlier restore or recovery.
     *
     * <p>It is refused if the data is not that of a store, or has large revisions already.
     */
    SMALL
}
