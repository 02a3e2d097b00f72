package dev.coracle.internal.base;

/** What comes of something that has no result. */
public enum Done {
    /** It is done. */
    DONE
}
