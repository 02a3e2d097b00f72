package dev.coracle.internal.management.verify;

/**
 * A request for a member's state digest, sent to verify that all members have the same state.
 *
 * @param member the ID of the intended receiver, since another member may have taken its address
 * @param nonce identifies the verification, and the marker entry at whose log index the states are compared
 * @param prepare true to tell the receiver that the marker entry is coming; false to ask for its progress
 * @param leftNanos the time until the verification's deadline
 */
public record StateDigestRequest(long member, long nonce, boolean prepare, long leftNanos) {}
