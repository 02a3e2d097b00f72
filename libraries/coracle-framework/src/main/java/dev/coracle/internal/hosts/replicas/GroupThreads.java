package dev.coracle.internal.hosts.replicas;

import dev.coracle.World;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.request.SerializationWorkQueue;

/** The threads and queues of one group on this host, which are kept across restarts of its replica. */
record GroupThreads(World.Threads threads, CallbackDispatcher callbacks, SerializationWorkQueue queue) {}
