/**
 * The fifth layer: constructing, starting and stopping the components of the layers below.
 *
 * <p>A class belongs here if it wires components together or dispatches to them. Their logic belongs in a lower layer.
 */
@NullMarked
package dev.coracle.internal.assembly;

import org.jspecify.annotations.NullMarked;
