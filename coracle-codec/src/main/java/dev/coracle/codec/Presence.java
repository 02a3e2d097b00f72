package dev.coracle.codec;

/** Determines whether protobuf fields with default values are written. Readers accept both forms. */
public enum Presence {
    /**
     * Writes scalars even if they are zero, bytes unless they are absent, and repeated numbers unpacked. etcd up to 3.6
     * writes this form, and later versions read it.
     */
    EXPLICIT,
    /** Omits zero scalars and empty bytes, and packs repeated numbers, as proto3 does. */
    IMPLICIT
}
