package dev.coracle.spring;

import dev.coracle.metrics.RocksDbMetrics;
import dev.coracle.rocksdb.RocksDbResources;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Applies the {@code coracle.rocksdb} properties and registers RocksDB's metrics. */
@AutoConfiguration
@ConditionalOnClass(name = "dev.coracle.rocksdb.RocksDbResources")
class RocksDbAutoConfiguration {
    /** Applies the properties in a post-processor, which runs before any bean can open a database. */
    @Bean
    static BeanFactoryPostProcessor coracleRocksDbResources(Environment environment) {
        return beans -> {
            var given = Binder.get(environment).bindOrCreate(RocksDbProperties.PREFIX, RocksDbProperties.class);
            try {
                RaftProperties.set(given.memoryBytes(), size -> RocksDbResources.setMemoryBytes(size.toBytes()));
                RaftProperties.set(given.backgroundThreads(), RocksDbResources::setBackgroundThreads);
            } catch (IllegalArgumentException | IllegalStateException e) {
                String text = String.valueOf(e.getMessage())
                        .replace("Bytes:", "-bytes:")
                        .replace("Threads:", "-threads:");
                throw new MemberNotStartedException(
                        "RocksDB", new IllegalArgumentException(RocksDbProperties.PREFIX + "." + text, e));
            }
        };
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static class Metrics {
        @Bean
        @ConditionalOnMissingBean
        RocksDbMetrics coracleRocksDbMetrics() {
            return new RocksDbMetrics();
        }
    }
}
