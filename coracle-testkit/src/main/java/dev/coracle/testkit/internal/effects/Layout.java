package dev.coracle.testkit.internal.effects;

import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import java.util.Optional;

/**
 * Describes the groups of an effects simulation. Groups are numbered from 0: first the shards, and then one group that
 * only receives messages and has no effects of its own. A standalone member counts as one shard that sends no messages.
 *
 * @param shards the number of shards, or 0 for a standalone member
 */
public record Layout(int shards) {
    public static final String SHARDS = "tallies";
    public static final String PLAIN = "plain";

    private static final Recipient<Order> SET = new Recipient<>(SHARDS, SHARDS, Order.CODEC, order -> 0, -1);

    /** Returns the number of groups. Only the first {@link #active} of them produce events, messages or timers. */
    public int groups() {
        return shards + 1;
    }

    public int active() {
        return Math.max(1, shards);
    }

    public String nameOf(int group) {
        return shards == 0 ? "" : group == shards ? PLAIN : SHARDS + "/" + group;
    }

    /**
     * Returns the message recipient for a group number. A shard's number is used as the key hash, which routes to that
     * shard.
     */
    Recipient<Order> recipient(int group) {
        return group == shards
                ? new Recipient<>(PLAIN, PLAIN, Order.CODEC, order -> 0, -1)
                : new Recipient<>(SHARDS, SHARDS, Order.CODEC, SET.commandVersion(), group);
    }

    Optional<Order> commandOf(Returned message) {
        return message.commandFor(SET).or(() -> message.commandFor(recipient(shards)));
    }
}
