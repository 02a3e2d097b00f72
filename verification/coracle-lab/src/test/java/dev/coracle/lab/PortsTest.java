package dev.coracle.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Ports;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Lives here because every module with tests depends on {@code coracle-test-support}, which therefore has none. */
class PortsTest {
    @Test
    void allocatorsThatShareNoMemoryGiveDifferentPorts() throws Exception {
        URL[] classes = {Ports.class.getProtectionDomain().getCodeSource().getLocation()};
        try (URLClassLoader likeAnotherJvm = new URLClassLoader(classes, null)) {
            Method other = likeAnotherJvm.loadClass(Ports.class.getName()).getMethod("free");
            List<Object> ports = new ArrayList<>();
            // More than one block each.
            for (int i = 0; i < 510; i++) {
                ports.add(Ports.free());
                ports.add(other.invoke(null));
            }
            assertThat(ports).doesNotHaveDuplicates();
        }
    }
}
