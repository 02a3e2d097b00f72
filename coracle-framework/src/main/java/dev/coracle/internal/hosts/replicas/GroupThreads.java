package dev.coracle.internal.hosts.replicas;

import dev.coracle.World;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.request.ApplicationQueue;

/** The threads on which one group runs on this host, through all starts of its replica. */
record GroupThreads(World.Threads threads, CallbackDispatcher callbacks, ApplicationQueue queue) {}
