package dev.coracle.raft.tracker;

/**
 * The addition or removal of one member. Order matters: a member that is removed and added again starts with new
 * progress.
 *
 * @param added true if the member was added, and false if it was removed
 */
public record MemberChange(long id, boolean added) {}
