/**
 * Helpers that Coracle's log stores share, and the stores of a member without a disk.
 *
 * This package is exported only to Coracle's own modules, and is not covered by the compatibility promise.
 */
@NullMarked
package dev.coracle.node.storage;

import org.jspecify.annotations.NullMarked;
