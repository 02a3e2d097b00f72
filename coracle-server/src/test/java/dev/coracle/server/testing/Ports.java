package dev.coracle.server.testing;

import java.util.List;

/** Forwards to {@link dev.coracle.testsupport.Ports}. */
public final class Ports {
    private Ports() {}

    public static int free() {
        return dev.coracle.testsupport.Ports.free();
    }

    public static List<String> addresses(int count) {
        return dev.coracle.testsupport.Ports.addresses(count);
    }
}
