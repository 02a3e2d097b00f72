/** What every process has, member or not: the way to the cluster, sessions, retries and watches. */
@NullMarked
package dev.coracle.store.internal.client;

import org.jspecify.annotations.NullMarked;
