package dev.coracle.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;

/**
 * Reports the disk usage, memory usage and write stalls of all RocksDB state machines in this process, including those
 * that store entities. Requires {@code coracle-rocksdb}, which {@code coracle-entities} includes.
 */
public final class RocksDbMetrics implements MeterBinder {
    /**
     * The {@code RocksDbResources} class. Its methods are called by reflection, because {@code coracle-rocksdb} is not
     * a named Java module and this module must not require it.
     */
    private final Class<?> resources;

    /**
     * Creates the metrics. Register them with {@link #bindTo}, once per process.
     *
     * @throws IllegalStateException if {@code coracle-rocksdb} is missing
     */
    public RocksDbMetrics() {
        try {
            resources = Class.forName("dev.coracle.rocksdb.RocksDbResources");
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("RocksDbMetrics needs the dependency coracle-rocksdb", e);
        }
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        gauge("disk", "diskBytes", "The size of RocksDB's table files.", registry);
        gauge("cache", "cacheBytes", "The used part of RocksDB's memory budget.", registry);
        gauge("cache.limit", "memoryBytes", "RocksDB's memory budget for its cache and write buffers.", registry);
        gauge("write.buffer", "writeBufferBytes", "The size of RocksDB's write buffers.", registry);
        FunctionCounter.builder("coracle.rocksdb.write.stalls", resources, unused -> read("writeStalls"))
                .description("How often RocksDB slowed or stopped writes because its background work fell behind.")
                .register(registry);
    }

    private void gauge(String name, String method, String description, MeterRegistry registry) {
        Gauge.builder("coracle.rocksdb." + name, () -> read(method))
                .description(description)
                .baseUnit("bytes")
                .register(registry);
    }

    private long read(String method) {
        try {
            return (long) resources.getMethod(method).invoke(null);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("RocksDbResources." + method + " failed", e);
        }
    }
}
