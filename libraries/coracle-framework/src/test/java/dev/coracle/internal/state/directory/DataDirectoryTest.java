package dev.coracle.internal.state.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Disk;
import dev.coracle.node.FileDisk;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {
    @Test
    void anIncarnationThatAKilledProcessLeftIsDurableBeforeItCanBeTold(@TempDir Path path) throws Exception {
        Files.createFile(path.resolve("waiting.ff0000000000001f"));
        List<Object> synced = new ArrayList<>();
        Disk real = new FileDisk();
        Disk disk = (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("syncDirectory")) {
                        synced.add(arguments[0]);
                    }
                    return method.invoke(real, arguments);
                });
        try (DataDirectory directory = DataDirectory.open(disk, path)) {
            assertThat(directory.promisedIncarnation()).isEqualTo(0xff0000000000001fL);
            assertThat(synced).contains(path);
        }
    }
}
