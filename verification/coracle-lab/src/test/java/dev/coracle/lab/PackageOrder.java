package dev.coracle.lab;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.conditions.ArchConditions;
import java.util.List;

/**
 * The order of a module's internal packages. Each may use those before it, and the API without its entry points. Other
 * modules may use none of them, unless they are friends. A subpackage has its parent's position, and is part of no cycle.
 *
 * @param api the module's exported package; the internal ones are below its subpackage {@code internal}
 * @param friends the other packages or classes that may use the internal ones, such as those of modules to which they are exported
 */
record PackageOrder(String api, List<String> entryPoints, List<String> packages, List<String> friends) {
    /** The packages through which other modules use a module. They come last, and may also use its entry points. */
    private static final List<String> OUTERMOST = List.of("access", "endpoint");

    PackageOrder(String api, List<String> entryPoints, List<String> packages) {
        this(api, entryPoints, packages, List.of());
    }

    static PackageOrder ofNode(String root) {
        return new PackageOrder(
                root + ".node",
                List.of("RaftNode", "NodeConfig", "AgentRunner"),
                List.of(
                        "base",
                        "request",
                        "work",
                        "storage",
                        "apply",
                        "read",
                        "health",
                        "leadership",
                        "message",
                        "snapshot",
                        "propose",
                        "loop",
                        "pool"),
                List.of(root + ".node.host"));
    }

    static PackageOrder ofFramework(String root) {
        return new PackageOrder(
                root,
                List.of(
                        "Raft",
                        "RaftBuilder",
                        "RaftClient",
                        "RaftHost",
                        "RaftHostBuilder",
                        "HostClient",
                        "GroupType",
                        "Shards",
                        "ClusterClient",
                        "ClientSession",
                        "MemberChanges",
                        "StoppedMember",
                        "Inspector",
                        "TlsFiles",
                        "TlsManagers"),
                List.of("foundation", "state", "requests", "management", "assembly", "hosts", "inspect", "access"),
                List.of(
                        root + ".effects",
                        root + ".commands.NodeDebugStateFetcher",
                        root + ".entities",
                        root + ".store",
                        root + ".junit",
                        root + ".spring",
                        root + ".server",
                        root + ".testkit",
                        root + ".scenarios",
                        root + ".etcd",
                        root + ".metrics.EntityReadMeters",
                        // The status page builds its data with JsonFields.
                        root + ".metrics.StatusPage",
                        root + ".metrics.StoreStatus",
                        root + ".metrics.ClusterStatusJson",
                        root + ".metrics.GroupStatusJson",
                        root + ".metrics.ReplicaGridJson"));
    }

    static PackageOrder ofGrpcTransport(String root) {
        return new PackageOrder(
                root + ".transport.grpc",
                List.of("GrpcClient"),
                List.of("libraries", "unary", "raftify", "provider"),
                List.of(root + ".etcd"));
    }

    static PackageOrder ofTransport(String root) {
        return new PackageOrder(
                root + ".transport.tcp",
                List.of(),
                List.of(
                        "spi",
                        "support",
                        "tls",
                        "wire",
                        "bundles",
                        "frames",
                        "dial",
                        "port",
                        "local",
                        "calls",
                        "streams",
                        "snapshots",
                        "optional",
                        "server",
                        "endpoint"),
                List.of(
                        root + ".transport.grpc",
                        root + ".internal",
                        root + ".etcd",
                        root + ".testkit",
                        root + ".scenarios"));
    }

    static PackageOrder ofEtcd(String root) {
        return new PackageOrder(
                root + ".etcd",
                List.of("EtcdServer"),
                List.of("wire", "call", "json", "watch", "service", "http", "port"));
    }

    static PackageOrder ofStore(String root) {
        return new PackageOrder(
                root + ".store",
                List.of("Store$Builder"),
                List.of("model", "wire", "client", "member", "lock", "facade", "access"),
                List.of(root + ".testkit", root + ".scenarios", root + ".etcd", root + ".junit", root + ".cli"));
    }

    static PackageOrder ofEntities(String root) {
        return new PackageOrder(
                root + ".entities",
                List.of("TestEntities"),
                List.of(
                        "format",
                        "conversion",
                        "json",
                        "rows",
                        "schema",
                        "services",
                        "work",
                        "rule",
                        "leader",
                        "shard",
                        "client",
                        "local"));
    }

    static PackageOrder ofTestkit(String root) {
        return new PackageOrder(
                root + ".testkit",
                List.of("Simulation", "SimulatedCluster", "SimulatedHosts", "SimulatedStore"),
                List.of("base", "world", "fault", "check", "application", "cluster", "nemesis", "run"),
                List.of(root + ".scenarios"));
    }

    static PackageOrder ofServer(String root) {
        return new PackageOrder(
                root + ".server",
                List.of("StoreCommand", "MemstoreCommand"),
                List.of("base", "settings", "web", "member", "store", "memstore", "entities"));
    }

    ArchRule rule() {
        return classes()
                .should(ArchConditions.onlyHaveDependenciesWhere(
                        DescribedPredicate.describe("they follow the order " + packages, this::allows)));
    }

    ArchRule absenceOfCycles() {
        return slices().matching(api + ".internal.(**)").should().beFreeOfCycles();
    }

    private boolean allows(Dependency dependency) {
        JavaClass origin = dependency.getOriginClass();
        JavaClass target = dependency.getTargetClass().getBaseComponentType();
        if (!isInternal(origin)) {
            return !isInternal(target)
                    || origin.getPackageName().equals(api)
                    || friends.stream().anyMatch(origin.getName()::startsWith);
        }
        return isInternal(target)
                ? position(target) <= position(origin)
                : !isEntryPoint(target) || OUTERMOST.contains(packageOf(origin));
    }

    boolean isInternal(JavaClass type) {
        return type.getName().startsWith(api + ".internal.");
    }

    String packageOf(JavaClass internal) {
        return internal.getPackageName().replace(api + ".internal.", "").split("\\.")[0];
    }

    private int position(JavaClass internal) {
        return packages.indexOf(packageOf(internal));
    }

    private boolean isEntryPoint(JavaClass type) {
        return entryPoints.stream().anyMatch(name -> (type.getName() + "$").startsWith(api + "." + name + "$"));
    }
}
