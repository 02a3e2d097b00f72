package dev.coracle.lab.violating.node;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;

class Environment {
    FileStore mounts(Path path) throws IOException {
        return Files.getFileStore(path);
    }

    String property() {
        return System.getProperty("user.name", "");
    }

    String variable() {
        return System.getenv("HOME");
    }

    boolean flag() {
        return Boolean.getBoolean("flag");
    }

    Integer number() {
        return Integer.getInteger("number");
    }

    Long longNumber() {
        return Long.getLong("number");
    }
}
