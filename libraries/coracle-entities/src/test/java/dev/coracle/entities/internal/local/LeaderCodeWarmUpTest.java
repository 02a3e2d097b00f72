package dev.coracle.entities.internal.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderCodeWarmUpTest {
    @Test
    void migratesTheSampleAndRunsItsTaskAndTimer() {
        assertThat(LeaderCodeWarmUp.run()).isEqualTo(new LeaderCodeWarmUp.Sample(1, 2));
    }

    @Test
    void aHostNeedsNoAsmAndItsThreadKeepsAnInterrupt() throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            Path path = Path.of(entry);
            if (!String.valueOf(path.getFileName()).startsWith("asm")) {
                classPath.add(path.toUri().toURL());
            }
        }
        try (var loader = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            assertThat(loader.findResource("org/objectweb/asm/ClassReader.class"))
                    .isNull();
            Method runOnce = loader.loadClass(LeaderCodeWarmUp.class.getName()).getMethod("runOnce");
            Thread.currentThread().interrupt();
            try {
                runOnce.invoke(null);
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
        }
    }
}
