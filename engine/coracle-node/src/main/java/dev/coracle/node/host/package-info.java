/**
 * Runs many Raft nodes in one process on a few shared threads. The package is exported only to Coracle's own modules,
 * and is not API.
 */
@NullMarked
package dev.coracle.node.host;

import org.jspecify.annotations.NullMarked;
