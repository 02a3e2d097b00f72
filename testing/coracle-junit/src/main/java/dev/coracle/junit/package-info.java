/**
 * JUnit extensions for testing applications: {@link dev.coracle.junit.RaftClusterExtension} runs an in-memory cluster,
 * {@link dev.coracle.junit.RaftHostExtension} runs hosts, and {@link dev.coracle.junit.StoreExtension} runs a store.
 */
@NullMarked
package dev.coracle.junit;

import org.jspecify.annotations.NullMarked;
