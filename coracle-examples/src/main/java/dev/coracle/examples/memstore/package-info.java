/**
 * raftify's memstore as an example to copy: a replicated map from numbers to texts, with a web API.
 * Read {@code Insert}, {@code HashStore}, {@code WebApi} and {@link dev.coracle.examples.memstore.Main}, in that order.
 * The deprecated classes only forward to the server's commands.
 */
@NullMarked
package dev.coracle.examples.memstore;

import org.jspecify.annotations.NullMarked;
