package dev.coracle.store;

import dev.coracle.testsupport.Jvm;
import java.io.IOException;

/** Starts a class of the tests in a virtual machine of its own. */
public final class JavaProcess {
    private JavaProcess() {}

    /** @param options separated by spaces */
    public static Process start(String options, Class<?> main, String... arguments) throws IOException {
        return new ProcessBuilder(Jvm.with(options.split(" ")).command(main, arguments))
                .redirectErrorStream(true)
                .start();
    }
}
