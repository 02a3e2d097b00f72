package dev.coracle;

/**
 * The progress of a snapshot that a member is sending. Later versions may add components: use the accessors.
 *
 * @param receiver the id of the member that gets it
 * @param index the last entry that the snapshot covers
 * @param sentBytes how much of it has been handed to the network
 * @param totalBytes its size
 */
public record SnapshotTransfer(long receiver, long index, long sentBytes, long totalBytes) {}
