package dev.coracle.internal.request;

import dev.coracle.Codec;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.records.Results;
import dev.coracle.internal.records.Shape;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;

/**
 * Asks the leader for the schema of its result type.
 *
 * @param results the leader's result codec; ignored on the requesting side
 */
public record ResultShapeTask(Codec<?> results) implements LeaderTask<Shape> {
    @Override
    public CallKind kind() {
        return CallKind.RESULT_SHAPE;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {}

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Shape> reply) {
        reply.done(Results.shapeOf(results));
    }

    @Override
    public void writeResult(Shape shape, ByteWriter out) {
        out.rest(shape.encode());
    }

    @Override
    public Shape readResult(ByteReader in) {
        return Shape.decode(in.rest());
    }
}
