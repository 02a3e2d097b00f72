package dev.coracle.codec.internal;

/** Protobuf's wire types, which are the lowest three bits of a field's tag. */
final class WireType {
    static final int VARINT = 0;
    static final int FIXED64 = 1;
    static final int LENGTH_DELIMITED = 2;
    static final int FIXED32 = 5;

    private WireType() {}
}
