package dev.coracle.internal.request;

/** A reply to a remote caller, whose other requests may be held back until this one has ended. */
public interface WaitingReply {
    /** Says that the request may take long, so that nothing should be held back for it. */
    void waits();
}
