package dev.coracle.transport.http;

import dev.coracle.raft.Message;

/** A queued message and its encoded size. */
record QueuedMessage(Message message, int sizeBytes) {}
