package dev.coracle;

/**
 * The progress of a snapshot that one member is sending to another. Later versions may add record components, so use
 * the accessors rather than the constructor or record patterns.
 *
 * @param receiver the ID of the receiving member
 * @param index the last log index that the snapshot covers
 * @param sentBytes the number of bytes passed to the network so far
 * @param totalBytes the size of the snapshot in bytes
 */
public record SnapshotTransfer(long receiver, long index, long sentBytes, long totalBytes) {}
