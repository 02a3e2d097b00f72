package dev.coracle.codec.internal;

/** Determines whether protobuf fields with default values are written. Readers accept both forms. */
public enum Presence {
    /**
     * Writes numeric fields even if they are zero, and bytes fields unless they are null. Repeated numbers are not
     * packed. etcd writes this form up to version 3.6, and later versions can read it.
     */
    EXPLICIT,
    /** Omits zero scalars and empty bytes, and packs repeated numbers, as proto3 does. */
    IMPLICIT
}
