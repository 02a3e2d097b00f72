package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.request.SerializationWorkQueue;
import dev.coracle.internal.world.World;

/** The threads and queues of one group on this host, which are kept across restarts of its replica. */
record GroupThreads(World.Threads threads, CallbackDispatcher callbacks, SerializationWorkQueue queue) {}
