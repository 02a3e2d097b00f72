package dev.coracle;

/**
 * The heap of a member's process, with what decides how much of it an object takes. Later versions may add components: use
 * the accessors.
 *
 * @param maxBytes the most that it can hold; 0 if that is not known
 * @param compressedReferences whether a reference takes four bytes instead of eight
 * @param regionBytes the size of the regions into which the collector divides it, or 0 if it is in one piece. An array takes
 *     whole regions if it is larger than half of one.
 */
public record Heap(long maxBytes, boolean compressedReferences, long regionBytes) {
    /** The heap of a member that states none. */
    public static final Heap UNKNOWN = new Heap(0, false, 0);

    /** Whether the member has stated it. */
    public boolean isKnown() {
        return maxBytes > 0;
    }
}
