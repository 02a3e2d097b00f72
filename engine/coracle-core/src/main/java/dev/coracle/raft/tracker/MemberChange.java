package dev.coracle.raft.tracker;

/**
 * The addition or removal of one member. Changes must be processed in order, because removing a member and adding it
 * again resets its replication progress.
 *
 * @param added true if the member was added, and false if it was removed
 */
public record MemberChange(long id, boolean added) {}
