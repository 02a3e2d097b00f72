package dev.coracle.testkit.internal.effects;

import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import java.util.Optional;

/**
 * The groups of a run, which are numbered from 0: the shards, and then a group whose machine has no effects and only takes messages.
 * A single member is one shard that sends none.
 *
 * @param shards 0 for a single member
 */
public record Layout(int shards) {
    public static final String SHARDS = "tallies";
    public static final String PLAIN = "plain";

    private static final Recipient<Order> SET = new Recipient<>(SHARDS, SHARDS, Order.CODEC, order -> 0, -1);

    /** The number of groups, of which the first {@link #active} have effects. */
    public int groups() {
        return shards + 1;
    }

    public int active() {
        return Math.max(1, shards);
    }

    public String nameOf(int group) {
        return shards == 0 ? "" : group == shards ? PLAIN : SHARDS + "/" + group;
    }

    /** A hash below the number of shards is that shard's number. */
    Recipient<Order> recipient(int group) {
        return group == shards
                ? new Recipient<>(PLAIN, PLAIN, Order.CODEC, order -> 0, -1)
                : new Recipient<>(SHARDS, SHARDS, Order.CODEC, SET.commandVersion(), group);
    }

    Optional<Order> commandOf(Returned message) {
        return message.commandFor(SET).or(() -> message.commandFor(recipient(shards)));
    }
}
