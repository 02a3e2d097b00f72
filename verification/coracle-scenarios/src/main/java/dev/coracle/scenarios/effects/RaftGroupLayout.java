package dev.coracle.scenarios.effects;

import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import java.util.Optional;

/**
 * Describes the Raft groups in a simulation of effects. The groups are numbered from 0. The shards come first, followed
 * by one group that only receives messages. A standalone member counts as one shard that sends no messages.
 *
 * @param shards the number of shards, or 0 for a standalone member
 */
public record RaftGroupLayout(int shards) {
    public static final String SHARDS = "tallies";
    public static final String PLAIN = "plain";

    private static final Recipient<EffectCommand> SET =
            new Recipient<>(SHARDS, SHARDS, EffectCommand.CODEC, order -> 0, -1);

    /** Returns the number of groups, including any group that only receives messages. */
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
     * Returns the recipient that addresses the group with the given number. To address a shard, it uses the shard's
     * number as the key hash.
     */
    Recipient<EffectCommand> recipient(int group) {
        return group == shards
                ? new Recipient<>(PLAIN, PLAIN, EffectCommand.CODEC, order -> 0, -1)
                : new Recipient<>(SHARDS, SHARDS, EffectCommand.CODEC, SET.commandVersion(), group);
    }

    Optional<EffectCommand> commandOf(Returned message) {
        return message.commandFor(SET).or(() -> message.commandFor(recipient(shards)));
    }
}
