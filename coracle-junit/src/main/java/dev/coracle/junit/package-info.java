/**
 * For tests with JUnit: a cluster of three members in memory, {@link dev.coracle.junit.RaftClusterExtension}, and a store,
 * {@link dev.coracle.junit.StoreExtension}.
 */
@NullMarked
package dev.coracle.junit;

import org.jspecify.annotations.NullMarked;
