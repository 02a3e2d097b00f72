package dev.coracle.spring;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.util.unit.DataSize;

/**
 * The resources that all entity shards and RocksDB state machines of the process share.
 *
 * @param memoryBytes Budget for RocksDB's block cache and write buffers, outside the heap. The default is 96MB.
 * @param backgroundThreads Number of threads for flushes, and the same number for compactions. The default is 1.
 */
@ConfigurationProperties(RocksDbProperties.PREFIX)
record RocksDbProperties(
        @Nullable DataSize memoryBytes, @Nullable Integer backgroundThreads) {
    static final String PREFIX = RaftProperties.PREFIX + ".rocksdb";

    static boolean isSetting(ConfigurationPropertyName property) {
        return Stream.of(".memory-bytes", ".background-threads")
                .anyMatch(name -> property.equals(ConfigurationPropertyName.of(PREFIX + name)));
    }
}
