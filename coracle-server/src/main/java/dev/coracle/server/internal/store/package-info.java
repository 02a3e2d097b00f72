/** The options that only {@code store} has, such as those of etcd's client API. */
@NullMarked
package dev.coracle.server.internal.store;

import org.jspecify.annotations.NullMarked;
