/**
 * The leader's part of effects: admitting commands, publishing events, firing timers and delivering messages.
 *
 * <p>A message from one group to another passes through these steps:
 *
 * <ol>
 *   <li>The sender's {@code apply} calls {@code send}, and {@code EffectCollector} adds the message to an
 *       {@code OutboxQueue} on every replica of the sender.
 *   <li>On the sender's leader, {@code OutboxDispatcher} takes a batch of messages. {@code InterGroupMessageSender}
 *       sends the batch to the leader of the recipient, which {@code MessageRecipientIdRecorder} resolves.
 *   <li>On the recipient's leader, {@code InterGroupMessageReceiver} logs each message. {@code EffectEntryApplier}
 *       applies a message only if it is the next one in that sender's sequence.
 *   <li>The sender's {@code DeliveryAckProposer} logs the receipt, which removes the batch from the outbox.
 * </ol>
 */
@NullMarked
package dev.coracle.internal.requests.effects;

import org.jspecify.annotations.NullMarked;
