/**
 * Implementations of etcd's gRPC services on top of the store.
 *
 * <p>The same services handle gRPC and JSON requests.
 */
@NullMarked
package dev.coracle.etcd.internal.service;

import org.jspecify.annotations.NullMarked;
