/** The queues of incoming and outgoing messages. */
@NullMarked
package dev.coracle.node.internal.message;

import org.jspecify.annotations.NullMarked;
