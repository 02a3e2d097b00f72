/** Monitoring whether this node and its peers can serve requests. */
@NullMarked
package dev.coracle.node.internal.health;

import org.jspecify.annotations.NullMarked;
