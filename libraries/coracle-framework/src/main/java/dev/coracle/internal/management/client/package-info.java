/**
 * The implementation of clients outside the cluster: binding to one cluster, searching for leaders, and operator
 * requests. What clients share with members is in the layer {@code requests}.
 */
@NullMarked
package dev.coracle.internal.management.client;

import org.jspecify.annotations.NullMarked;
