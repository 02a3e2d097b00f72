package dev.coracle;

/**
 * The size and layout of a member's JVM heap, which determine how much memory an object needs. Later versions may add
 * record components, so use the accessors rather than the constructor or record patterns.
 *
 * @param maxBytes the maximum heap size, or 0 if it is unknown
 * @param compressedReferences whether references take four bytes instead of eight
 * @param regionBytes the garbage collector's region size, or 0 if it does not use regions. An array larger than half a
 *     region occupies whole regions
 */
public record Heap(long maxBytes, boolean compressedReferences, long regionBytes) {
    /** The placeholder for a member that does not report its heap. */
    public static final Heap UNKNOWN = new Heap(0, false, 0);

    /** Returns true if the member reported its heap size. */
    public boolean isKnown() {
        return maxBytes > 0;
    }
}
