package dev.coracle.entities.internal.shard;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardRequest;

/** Converts rows and messages to the formats below level 9, which have no schema tags. */
public final class UntaggedValues {
    private UntaggedValues() {}

    public static Batch of(Batch batch) {
        return new Batch(
                batch.basis(),
                batch.progress(),
                batch.writes().stream().map(UntaggedValues::of).toList(),
                batch.events(),
                batch.messages().stream().map(UntaggedValues::of).toList());
    }

    public static Batch.Send of(Batch.Send message) {
        return Batch.Send.of(
                message.shards(), message.type(), of((Letter) ShardRequest.CODEC.decode(message.letter())));
    }

    public static Batch.Write of(Batch.Write row) {
        return row.value() == null ? row : new Batch.Write(row.key(), valueOf(row.key(), row.value()));
    }

    private static byte[] valueOf(byte[] key, byte[] value) {
        if (key[0] == RowKeys.STATE) {
            var state = RowValueFormats.STATE.decode(value);
            return RowValueFormats.STATE.encode(new RowValueFormats.State(state.incarnation(), of(state.value())));
        }
        if (key[0] == RowKeys.KEPT) {
            var kept = RowValueFormats.KEPT.decode(value);
            return RowValueFormats.KEPT.encode(
                    new RowValueFormats.Kept(kept.fingerprint(), of(kept.result()), kept.refusal(), 0, null));
        }
        if (key[0] == RowKeys.OWNED && RowKeys.isTimer(key)) {
            var timer = RowValueFormats.TIMER.decode(value);
            return RowValueFormats.TIMER.encode(
                    new RowValueFormats.Timer(timer.timeMillis(), timer.id(), of(timer.command()), null));
        }
        return key[0] == RowKeys.OWNED ? of(value) : value;
    }

    private static Letter of(Letter letter) {
        return new Letter(
                letter.to(),
                of(letter.command()),
                letter.from(),
                letter.fromType(),
                letter.fromShards(),
                letter.refund() == null ? null : of(letter.refund()),
                letter.reason(),
                letter.doublings(),
                null);
    }

    private static byte[] of(byte[] value) {
        return new SchemaTaggedValue(value).value();
    }
}
