package dev.coracle.transport.http;

import dev.coracle.raft.Message;

/** A queued message and its encoded size. */
record Queued(Message message, int sizeBytes) {}
