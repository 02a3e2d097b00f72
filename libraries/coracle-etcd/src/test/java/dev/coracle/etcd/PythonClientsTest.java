package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Patroni's back end {@code etcd3} and {@code etcd3gw}, which speak only JSON, on three members of which the leader is killed. */
@Tag("long")
class PythonClientsTest {
    private static final Path PACKAGES = Path.of("target", "python").toAbsolutePath();

    @Test
    @Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void theyKeepTheirLocksAndWatches(@TempDir Path folder) throws Exception {
        install(folder.resolve("pip.log"));
        List<MemberProcess> members = MemberProcess.start(folder, 3);
        try {
            List<String> command = new ArrayList<>(List.of("python3", "-u", "src/test/python/clients.py"));
            for (MemberProcess member : members) {
                member.connect().close();
                command.add(member.address());
            }
            ProcessBuilder script = new ProcessBuilder(command).redirectErrorStream(true);
            script.environment().put("PYTHONPATH", PACKAGES.toString());
            Process python = script.start();
            StringBuilder output = new StringBuilder();
            try (BufferedReader lines = python.inputReader()) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    output.append(line).append('\n');
                    if (line.startsWith("kill ")) {
                        members.get(Integer.parseInt(line.substring("kill ".length())))
                                .kill();
                        python.getOutputStream().close();
                    }
                }
            } finally {
                python.destroyForcibly();
            }
            assertThat(output).contains("all is well");
        } finally {
            for (MemberProcess member : members) {
                member.kill();
            }
        }
    }

    private static void install(Path log) throws IOException, InterruptedException {
        if (Files.isDirectory(PACKAGES.resolve("patroni"))) {
            return;
        }
        Process pip;
        try {
            pip = new ProcessBuilder(
                            "python3",
                            "-m",
                            "pip",
                            "install",
                            "--quiet",
                            "--no-compile",
                            "--retries=1",
                            "--target=" + PACKAGES,
                            "patroni[etcd3,psycopg2-binary]==4.1.5",
                            "etcd3gw==2.8.0")
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
        } catch (IOException e) {
            pip = abort("python3 is not installed: " + e.getMessage());
        }
        boolean installed = pip.waitFor(2, TimeUnit.MINUTES) && pip.exitValue() == 0;
        pip.destroyForcibly();
        assumeTrue(installed, "pip could not install Patroni and etcd3gw: " + Files.readString(log));
    }
}
