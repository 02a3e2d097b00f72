/** The local node as the services see it: its settings, its identity, its inbox and the peers that it admits. */
@NullMarked
package dev.coracle.transport.tcp.internal.local;

import org.jspecify.annotations.NullMarked;
