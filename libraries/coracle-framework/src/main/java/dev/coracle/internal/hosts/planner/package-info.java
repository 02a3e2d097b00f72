/** Decides which hosts should run each group's replicas. This package has no threads and sends no messages. */
@NullMarked
package dev.coracle.internal.hosts.planner;

import org.jspecify.annotations.NullMarked;
