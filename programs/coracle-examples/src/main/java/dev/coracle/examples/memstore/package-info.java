/**
 * An example application to copy: a replicated map from numbers to strings, with a web API. It is a port of the
 * memstore example of the Rust library raftify. Read {@code Insert}, {@code HashStore}, {@code WebApi} and
 * {@link dev.coracle.examples.memstore.Main}, in that order. The deprecated classes only forward to the server's
 * commands.
 */
@NullMarked
package dev.coracle.examples.memstore;

import org.jspecify.annotations.NullMarked;
