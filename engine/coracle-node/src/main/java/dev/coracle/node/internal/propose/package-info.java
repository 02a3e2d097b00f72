/** The path of a proposal into the log, and from its commit to the state machine's queue. */
@NullMarked
package dev.coracle.node.internal.propose;

import org.jspecify.annotations.NullMarked;
