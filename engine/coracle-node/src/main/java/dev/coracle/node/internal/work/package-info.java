/** The work items that the event loop and its background workers exchange, and the queues that carry them. */
@NullMarked
package dev.coracle.node.internal.work;

import org.jspecify.annotations.NullMarked;
