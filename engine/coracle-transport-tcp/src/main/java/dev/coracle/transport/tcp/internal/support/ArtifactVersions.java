package dev.coracle.transport.tcp.internal.support;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** Determines the versions of the artifacts on the class path, as far as possible. */
public final class ArtifactVersions {
    private ArtifactVersions() {}

    /** Returns the versions of Netty's artifacts by name. */
    public static Map<String, String> ofNetty() {
        return of(Map.of(
                "netty-common",
                "io.netty.util.ReferenceCounted",
                "netty-buffer",
                "io.netty.buffer.ByteBuf",
                "netty-codec",
                "io.netty.handler.codec.ByteToMessageDecoder",
                "netty-transport",
                "io.netty.channel.Channel",
                "netty-handler",
                "io.netty.handler.ssl.ClientAuth",
                "netty-codec-http",
                "io.netty.handler.codec.http.HttpMethod",
                "netty-codec-http2",
                "io.netty.handler.codec.http2.Http2Error"));
    }

    /** Returns the versions of artifacts by name, given one class of each. */
    public static Map<String, String> of(Map<String, String> classByArtifact) {
        Map<String, String> versions = new TreeMap<>();
        classByArtifact.forEach((artifact, name) -> ofClass(name).ifPresent(found -> versions.put(artifact, found)));
        return versions;
    }

    public static Optional<String> ofClass(String className) {
        try {
            Class<?> type = Class.forName(className, false, ArtifactVersions.class.getClassLoader());
            if (type.getModule().isNamed()) {
                return type.getModule().getDescriptor().rawVersion();
            }
            // Ignore the manifest if the library is in the same JAR as Coracle. That is an uber JAR, whose manifest
            // gives the application's version and not the library's.
            boolean singleJar = Objects.equals(
                    type.getProtectionDomain().getCodeSource(),
                    ArtifactVersions.class.getProtectionDomain().getCodeSource());
            return Optional.ofNullable(singleJar ? null : type.getPackage().getImplementationVersion());
        } catch (ClassNotFoundException | LinkageError e) {
            return Optional.empty();
        }
    }
}
