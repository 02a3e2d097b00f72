/**
 * Single remote procedure calls between processes: the RPC types, small shared messages, and the classification of
 * errors. A call goes to a given address, and is not redirected to the leader.
 */
@NullMarked
package dev.coracle.internal.requests.rpc;

import org.jspecify.annotations.NullMarked;
