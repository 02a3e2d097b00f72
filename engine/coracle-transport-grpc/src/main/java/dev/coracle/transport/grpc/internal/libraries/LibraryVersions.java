package dev.coracle.transport.grpc.internal.libraries;

import dev.coracle.transport.tcp.internal.support.ArtifactVersions;
import java.lang.module.ModuleDescriptor;
import java.lang.reflect.Field;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The versions of the gRPC and Netty artifacts on the class path, as far as they can be determined.
 *
 * @param grpc the gRPC versions by artifact name
 * @param netty the Netty versions by artifact name
 */
record LibraryVersions(Map<String, String> grpc, Map<String, String> netty) {
    /** The gRPC and Netty versions that Coracle's POM declares. */
    static final String GRPC = "1.85.1";

    static final String NETTY = "4.2.22.Final";

    static final String MIN_GRPC = "1.65.1";

    /** The version that the command line ships. */
    private static final String CLI_GRPC = "1.86.0";

    static LibraryVersions find() {
        Map<String, String> grpc = ArtifactVersions.of(Map.of(
                "grpc-api", "io.grpc.Status",
                "grpc-netty", "io.grpc.netty.NegotiationType",
                "grpc-util", "io.grpc.util.ForwardingSubchannel"));
        coreVersion().ifPresent(version -> grpc.put("grpc-core", version));
        return new LibraryVersions(grpc, ArtifactVersions.ofNetty());
    }

    /** Returns the version of {@code grpc-core}, the only artifact that has its version in its code. */
    private static Optional<String> coreVersion() {
        String className = "io.grpc.internal.GrpcUtil";
        try {
            Field field = Class.forName(className).getDeclaredField("IMPLEMENTATION_VERSION");
            field.setAccessible(true);
            return Optional.of((String) field.get(null));
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            return ArtifactVersions.ofClass(className);
        }
    }

    /** Checks whether gRPC is known to be older than Coracle supports. Such versions corrupt calls with a current Netty. */
    boolean isTooOld() {
        return grpc.values().stream()
                .filter(version -> version.matches("\\d+(\\.\\d+)+"))
                .anyMatch(version ->
                        ModuleDescriptor.Version.parse(version).compareTo(ModuleDescriptor.Version.parse(MIN_GRPC))
                                < 0);
    }

    /** Checks whether both libraries are known to have the versions that Coracle depends on. */
    boolean areOurs() {
        return are(GRPC, NETTY) || are(CLI_GRPC, NETTY);
    }

    private boolean are(String grpcVersion, String nettyVersion) {
        return isGrpc(grpcVersion) && Set.copyOf(netty.values()).equals(Set.of(nettyVersion));
    }

    private boolean isGrpc(String version) {
        return grpc.containsKey("grpc-netty") && grpc.values().stream().allMatch(version::equals);
    }

    /**
     * Checks whether the gRPC artifacts, or the Netty artifacts, have mixed versions. If the version of
     * {@code grpc-netty} is unknown, assumes the version that Coracle depends on.
     */
    boolean isMixed() {
        return isGrpcMixed() || Set.copyOf(netty.values()).size() > 1;
    }

    private boolean isGrpcMixed() {
        String transport = grpc.getOrDefault("grpc-netty", GRPC);
        return !grpc.values().stream().allMatch(transport::equals);
    }

    /** Returns an error message that states what failed, with which versions, and what to change in the POM. */
    String explain(Throwable failure) {
        String found = Stream.concat(grpc.entrySet().stream(), netty.entrySet().stream())
                .map(part -> part.getKey() + " " + part.getValue())
                .collect(Collectors.joining(", "));
        return "the application's gRPC libraries do not work together: it has " + found + "; Coracle brings gRPC "
                + GRPC + " with Netty " + NETTY + ". " + remedy() + ". The failure was " + failure;
    }

    private String remedy() {
        String grpcBom = isGrpc(GRPC) ? "" : bom("io.grpc", "grpc-bom", newest(GRPC, grpc));
        // Recommend a Netty BOM in two cases: the Netty artifacts have mixed versions, or Netty's version is not the
        // one that Coracle depends on. Skip the second case if mixed gRPC versions already explain the failure.
        boolean nettyInDoubt = Set.copyOf(netty.values()).size() > 1
                || (!isGrpcMixed() && !netty.values().stream().allMatch(NETTY::equals));
        String boms = grpcBom + (nettyInDoubt ? bom("io.netty", "netty-bom", newest(NETTY, netty)) : "");
        return boms.isEmpty()
                ? "Run mvn dependency:tree -Dverbose to find the library that is older than gRPC needs, and declare the"
                        + " newer version"
                : "Put " + boms
                        + " first in the <dependencyManagement> of its pom, and remove the <version> from its own"
                        + " dependencies on those libraries";
    }

    private static String newest(String ours, Map<String, String> found) {
        return Stream.concat(Stream.of(ours), found.values().stream())
                .filter(version -> version.matches("\\d+(\\.\\w+)+"))
                .max(Comparator.comparing(ModuleDescriptor.Version::parse))
                .orElse(ours);
    }

    private static String bom(String group, String artifact, String version) {
        return "<dependency><groupId>" + group + "</groupId><artifactId>" + artifact + "</artifactId><version>"
                + version + "</version><type>pom</type><scope>import</scope></dependency>";
    }
}
