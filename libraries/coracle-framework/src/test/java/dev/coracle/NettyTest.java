package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Netty as applications have it that embed a member. The build runs this class twice: with the Netty that comes with
 * this module, and with the older line that many applications bring.
 */
@Tag("jdk")
class NettyTest {
    private static final String VERSION = ".version";

    @TempDir
    Path directory;

    @Test
    void allPartsAreOfOneVersion() throws IOException {
        Map<String, String> versions = new TreeMap<>();
        for (URL found : Collections.list(
                NettyTest.class.getClassLoader().getResources("META-INF/io.netty.versions.properties"))) {
            Properties properties = new Properties();
            try (InputStream in = found.openStream()) {
                properties.load(in);
            }
            properties.stringPropertyNames().stream()
                    .filter(name -> name.endsWith(VERSION))
                    .forEach(name -> versions.put(name, properties.getProperty(name)));
        }
        assertThat(versions).containsKey("netty-codec-http2" + VERSION);
        assertThat(versions.values()).containsOnly(System.getProperty("netty.version"));
    }

    @Test
    void membersTalkToEachOther() throws Exception {
        try (Cluster cluster = new Cluster(directory)) {
            Raft<String, Long, Journal> first = cluster.start("a");
            Raft<String, Long, Journal> second = cluster.start("b", builder -> builder.join(first.raftAddress()));
            assertThat(second.propose("one").join()).isEqualTo(1);
            assertThat(Cluster.lines(first)).containsExactly("one");
            assertThat(Cluster.lines(second)).containsExactly("one");
        }
    }
}
