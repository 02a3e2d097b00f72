/**
 * The implementation of clients outside the cluster: binding to one cluster, searching for leaders, and operator
 * requests.
 *
 * <p>This package holds what is specific to a process that is not a member. It builds on four packages that members use
 * too: {@code rpc} makes single calls, {@code request} adds deadlines and retries, {@code command} defines commands and
 * queries, and {@code route} sends each attempt to the leader.
 */
@NullMarked
package dev.coracle.internal.client;

import org.jspecify.annotations.NullMarked;
