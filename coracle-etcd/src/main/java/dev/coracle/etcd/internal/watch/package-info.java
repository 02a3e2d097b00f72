/** The streams that follow the store's history. */
@NullMarked
package dev.coracle.etcd.internal.watch;

import org.jspecify.annotations.NullMarked;
