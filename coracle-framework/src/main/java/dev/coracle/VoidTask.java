package dev.coracle;

/** One that has no result. */
interface VoidTask extends LeaderTask<Done> {
    @Override
    default void writeResult(Done result, ByteWriter out) {}

    @Override
    default Done readResult(ByteReader in) {
        return Done.DONE;
    }
}
