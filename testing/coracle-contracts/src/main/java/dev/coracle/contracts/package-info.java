/**
 * Abstract contract tests for the node's pluggable interfaces: the log store, the snapshot store and the transport.
 * Each implementation, including your own, can extend the matching test class.
 */
@NullMarked
package dev.coracle.contracts;

import org.jspecify.annotations.NullMarked;
