/** Implementations of etcd's gRPC services on top of the store. */
@NullMarked
package dev.coracle.etcd.internal.service;

import org.jspecify.annotations.NullMarked;
