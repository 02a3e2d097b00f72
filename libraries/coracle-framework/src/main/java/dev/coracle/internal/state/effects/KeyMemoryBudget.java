package dev.coracle.internal.state.effects;

/**
 * The memory that a leader allows a group's {@link ShrinkableKeyTable}. Log entries carry it, so that members with
 * different heaps shrink and drop the same keys.
 *
 * @param shrinkAboveBytes the size of the table above which old keys shrink to a hash
 * @param dropAboveBytes the size of the table above which the oldest hashes are dropped
 */
public record KeyMemoryBudget(long shrinkAboveBytes, long dropAboveBytes) {
    private static final int UNIT_BYTES = 64;

    /** Returns both sizes in one number. Each is rounded down to a multiple of 64 bytes, and capped at 128 GiB. */
    long encode() {
        return unitsOf(shrinkAboveBytes) << Integer.SIZE | unitsOf(dropAboveBytes);
    }

    static KeyMemoryBudget decode(long encoded) {
        return new KeyMemoryBudget(
                (encoded >>> Integer.SIZE) * UNIT_BYTES, Integer.toUnsignedLong((int) encoded) * UNIT_BYTES);
    }

    private static long unitsOf(long bytes) {
        return Math.max(0, Math.min(bytes / UNIT_BYTES, Integer.MAX_VALUE));
    }
}
