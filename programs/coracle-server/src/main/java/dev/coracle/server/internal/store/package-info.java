/** The options that are specific to the {@code store} command, such as those of its etcd-compatible API. */
@NullMarked
package dev.coracle.server.internal.store;

import org.jspecify.annotations.NullMarked;
