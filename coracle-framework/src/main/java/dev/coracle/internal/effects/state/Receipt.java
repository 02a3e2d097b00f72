package dev.coracle.internal.effects.state;

import dev.coracle.effects.EffectId;

/**
 * A receiver's confirmation of all effects up to an id.
 *
 * @param mark the {@linkplain Marks mark} of a receiving group; 0 for a publisher
 */
public record Receipt(EffectId last, long mark) {
    public static final Receipt NONE = new Receipt(EffectId.NONE, 0);
}
