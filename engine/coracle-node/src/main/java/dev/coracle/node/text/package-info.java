/**
 * The handling of text that Coracle's modules share, and the fixed phrases that one module writes and another
 * recognizes. The package is exported only to Coracle's own modules, and is not API.
 */
@NullMarked
package dev.coracle.node.text;

import org.jspecify.annotations.NullMarked;
