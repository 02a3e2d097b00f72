package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import java.util.Map;

/**
 * The IDs of the last messages that a group has sent to and received from other groups. Comparing these IDs between
 * groups reveals lost messages.
 *
 * @param identity the random number that identifies the group as a sender, or 0 if it has none yet
 * @param delivered the ID of the last acknowledged message to each group, by group name
 * @param received the ID of the last message from each sender, by the number that identifies the sender
 */
public record MessageDeliveryPositions(long identity, Map<String, EffectId> delivered, Map<Long, EffectId> received) {}
