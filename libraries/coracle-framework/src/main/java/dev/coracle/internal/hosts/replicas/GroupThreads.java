package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.retry.SerializationWorkQueue;

/** The threads and queues of one group on this host, which are kept across restarts of its replica. */
record GroupThreads(World.Threads threads, CallbackDispatcher callbacks, SerializationWorkQueue queue) {}
