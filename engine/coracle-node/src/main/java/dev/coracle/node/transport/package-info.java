/** Helpers that the transports share. The package is exported only to Coracle's own modules, and is not API. */
@NullMarked
package dev.coracle.node.transport;

import org.jspecify.annotations.NullMarked;
