package dev.coracle.lab;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import dev.coracle.node.RaftNode;
import dev.coracle.node.text.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Rules that the compiler does not check, in the main code of all modules; and that each of them can fail. */
@Tag("slow")
class ArchitectureTest {
    private static final String ROOT = "dev.coracle";
    private static final Path PROJECT = Path.of(System.getProperty("coracle.root"));
    private static final String VIOLATING = "dev.coracle.lab.violating";

    /** What a process has once. A class that uses one of these is a part of the host, too. */
    private static final Pattern HOST_PARTS = Pattern.compile(ROOT + "\\.(internal\\.("
            + "\\w+\\.(world\\.(World|Network)|(process|identity|tls|raftify)\\..*|local\\.DeferredNetworkReference)"
            + "|state\\.directory\\..*|management\\.backup\\.BackupSender|hosts\\.[^.]*))");

    private static final JavaClasses MAIN;
    private static final JavaClasses BREAKERS;

    static {
        // It has several lines to say of each class.
        ((Logger) LoggerFactory.getLogger("com.tngtech.archunit")).setLevel(Level.WARN);
        MAIN = new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .withImportOption(location -> !location.contains("-tests.jar"))
                .importPackages(ROOT);
        BREAKERS = new ClassFileImporter().importPackages(VIOLATING);
    }

    @Test
    void theCoreUsesOnlyBasicJdkClasses() {
        holds(
                Rules::coreUsesOnlyTheLanguage,
                "raft.Core.seededChance()",
                "raft.Core.sharedMap()",
                "raft.Core.thread(",
                "raft.Core.files()",
                "raft.Core.higherModule(");
    }

    @Test
    void noRoleIsPublic() {
        holds(Rules::rolesArePackagePrivate, "raft.Role$Leader>");
    }

    @Test
    void theEngineReadsNoSystemProperties() {
        holds(
                Rules::nobodyBelowTheFrameworkReadsSystemProperties,
                "node.Environment.property()",
                "node.Environment.variable()",
                "node.Environment.flag()",
                "node.Environment.number()",
                "node.Environment.longNumber()");
    }

    @Test
    void theEngineDoesNotListTheMounts() {
        holds(Rules::nobodyBelowTheFrameworkReadsTheMounts, "node.Environment.mounts(");
    }

    @Test
    void theEngineUsesNoSystemClockOrUnseededRandomness() {
        holds(
                Rules::nobodyBelowTheFrameworkTakesTimeOrChance,
                "node.Chance.wallClock()",
                "node.Chance.clockByReference()",
                "node.Chance.now()",
                "node.Chance.threadLocal()",
                "node.Chance.math()",
                "node.Chance.uuid()",
                "node.Chance.shuffle(",
                "node.Chance.unseeded()",
                "node.Chance.identity(");
    }

    @Test
    void simulatedCodeUsesNoSystemClockUnseededRandomnessOrThreads() {
        holds(
                Rules::nothingThatIsSimulatedTakesTimeChanceOrThreads,
                "Threads.clock()",
                "Threads.thread(",
                "Threads.sleep()",
                "Threads.pool()",
                "Threads.timer()",
                "Threads.identity(");
    }

    @Test
    void coreNodeAndWalUseNoCollectionsWithRandomIterationOrder() {
        holds(Rules::coreNodeAndWalKnowNoUnorderedLiterals, "raft.Core.setLiteral()", "raft.Core.copyOfMap(");
    }

    @Test
    void onlyTheNodeTheSimulatorAndABenchmarkImplementDisk() {
        holds(Rules::onlyTheseDisksExist, "wal.OwnDisk>");
    }

    @Test
    void theNodeIsConstructedByTheFrameworkTheSimulatorAndOneExampleOnly() {
        holds(Rules::theNodeIsConstructedInTwoPlaces, "wal.OwnDisk.construct()", "wal.OwnDisk.constructByReference()");
        assertThat(MAIN.get(RaftNode.class).getConstructors())
                .flatMap(constructor -> constructor.getAccessesToSelf())
                .hasSize(3);
    }

    @Test
    void modulesUseOnlyModulesBelow() {
        holds(Rules::modulesUseOnlyThoseBelow, "raft.Core.higherModule(");
    }

    @Test
    void theDocsListEveryModuleInItsFolder() throws Exception {
        List<String> listed = Pattern.compile("(?m)^\\| `([\\w-]+)` \\|.*\\| (`.*`) \\|$")
                .matcher(architecture())
                .results()
                .flatMap(row -> Stream.of(row.group(2).replace("`", "").split(", "))
                        .map(name -> row.group(1) + (name.equals("framework") ? " coracle" : " coracle-" + name)))
                .toList();

        assertThat(MavenModule.findAll(PROJECT))
                .map(module -> module.folder() + " " + module.artifactId())
                .containsExactlyInAnyOrderElementsOf(listed);
    }

    private static String architecture() throws IOException {
        return Files.readString(PROJECT.resolve("ARCHITECTURE.md"));
    }

    @Test
    void thePictureOfTheLayersShowsTheFrameworksPackagesInOrder() throws IOException {
        List<String> bottomUp = new ArrayList<>();
        Pattern.compile("(?m)^  ([a-z]\\w+(?:  [a-z]+)?)(?: {3,}.*)?$")
                .matcher(architecture())
                .results()
                .forEach(layer -> bottomUp.addAll(0, List.of(layer.group(1).split(" +"))));

        assertThat(PackageOrder.ofFramework(ROOT).packages()).containsExactlyElementsOf(bottomUp);
    }

    /** The entry points that work with hosts may use their packages, but a plain member and its client may not. */
    @Test
    void hostsSitAboveThePlainMember() {
        String hosts = ROOT + ".internal.hosts.";
        assertThat(MAIN.stream()
                        .filter(type -> type.getName().startsWith(hosts))
                        .flatMap(type -> type.getDirectDependenciesToSelf().stream())
                        .map(dependency -> dependency.getOriginClass().getName())
                        .filter(name -> !name.startsWith(hosts) && !name.startsWith(ROOT + ".internal.inspect."))
                        .map(name -> name.substring(ROOT.length() + 1).replaceFirst("\\$.*", "")))
                .contains("RaftHost")
                .isSubsetOf(
                        "RaftHost",
                        "RaftHostBuilder",
                        "HostClient",
                        "StoppedHost",
                        "GroupType",
                        "GroupRestore",
                        // These handle both kinds of cluster.
                        "ClusterClient",
                        "Inspector",
                        "BackupSummary",
                        "PackageAccess");
    }

    /** Applications can neither call such a method on the module path, nor find its types in the Javadoc. */
    @Test
    void noPublicMethodOfTheApiMentionsAnInternalType() {
        Pattern api = Pattern.compile(
                ROOT + "(\\.(effects|store|entities|rocksdb|metrics|node|wal|codec(\\.raftify)?|transport\\.\\w+))?");
        assertThat(MAIN.stream()
                        .filter(type -> api.matcher(type.getPackageName()).matches() && isVisible(type))
                        .flatMap(type -> Stream.concat(type.getMethods().stream(), type.getFields().stream()))
                        .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
                        .filter(member -> member.getAllInvolvedRawTypes().stream()
                                .anyMatch(type -> type.getName().contains(".internal.")))
                        .map(JavaMember::getFullName))
                .isEmpty();
    }

    private static boolean isVisible(JavaClass type) {
        return type.getModifiers().contains(JavaModifier.PUBLIC)
                && type.getEnclosingClass().map(ArchitectureTest::isVisible).orElse(true);
    }

    @Test
    void internalPackagesUseOnlyThoseBeforeThem() {
        holds(
                rules -> PackageOrder.ofFramework(rules.root()).rule(),
                "internal.state.machine.Upwards.laterPackage()",
                "internal.state.machine.Upwards.entryPoint()",
                "metrics.Outsider.internal()");
        PackageOrder.ofFramework(ROOT).absenceOfCycles().check(MAIN);
        PackageOrder.ofNode(ROOT).rule().check(MAIN);
        PackageOrder.ofTransport(ROOT).rule().check(MAIN);
        PackageOrder.ofGrpcTransport(ROOT).rule().check(MAIN);
        PackageOrder.ofStore(ROOT).rule().check(MAIN);
        PackageOrder.ofEtcd(ROOT).rule().check(MAIN);
        PackageOrder.ofTestkit(ROOT).rule().check(MAIN);
    }

    @Test
    void eachInternalPackageHasItsPlaceInTheOrder() {
        for (PackageOrder order : List.of(
                PackageOrder.ofNode(ROOT),
                PackageOrder.ofFramework(ROOT),
                PackageOrder.ofTransport(ROOT),
                PackageOrder.ofGrpcTransport(ROOT),
                PackageOrder.ofStore(ROOT),
                PackageOrder.ofEtcd(ROOT),
                PackageOrder.ofTestkit(ROOT))) {
            assertThat(MAIN.stream().filter(order::isInternal).map(order::packageOf))
                    .hasSameElementsAs(order.packages());
        }
    }

    @Test
    void thePackagesOfTheServerAndOfEntitiesUseOnlyThoseBeforeThem() {
        for (PackageOrder order : List.of(PackageOrder.ofServer(ROOT), PackageOrder.ofEntities(ROOT))) {
            order.rule().check(MAIN);
            assertThat(MAIN.stream().filter(order::isInternal).map(order::packageOf))
                    .hasSameElementsAs(order.packages());
        }
    }

    /** The API creates its implementation, so some cycle is unavoidable. A nested class counts as its outer class. */
    @Test
    void noCycleOfEntitiesHasMoreThan70Classes() {
        Map<String, Set<String>> reached = new HashMap<>();
        MAIN.stream()
                .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                .filter(use -> use.getTargetClass().getPackageName().startsWith(ROOT + ".entities"))
                .forEach(use -> reached.computeIfAbsent(outerName(use.getOriginClass()), name -> new HashSet<>())
                        .add(outerName(use.getTargetClass())));
        reached.forEach((via, beyond) ->
                reached.values().stream().filter(set -> set.contains(via)).forEach(set -> set.addAll(beyond)));

        assertThat(reached).isNotEmpty();
        reached.forEach((name, targets) -> assertThat(targets.stream()
                        .filter(target -> reached.getOrDefault(target, Set.of()).contains(name)))
                .hasSizeLessThanOrEqualTo(70));
    }

    private static String outerName(JavaClass type) {
        return type.getBaseComponentType().getName().replaceFirst("\\$.*", "");
    }

    @Test
    void theMemstoreExampleCanBeCopiedWithoutTheServer() {
        assertThat(MAIN.stream()
                        .filter(type -> type.getPackageName().equals(ROOT + ".examples.memstore"))
                        .filter(type -> !type.isAnnotatedWith(Deprecated.class))
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .map(dependency -> dependency.getTargetClass().getPackageName()))
                .contains(ROOT)
                .noneMatch(name -> name.startsWith(ROOT + ".server") || name.equals(ROOT + ".examples"));
    }

    @Test
    void onlyTheEntryPointsAndTheHostUseTheComponentsOfAMember() {
        assertThat(usersOf(".internal.assembly.process.ServerProcessComponents"))
                .containsOnly("RaftBuilder", "RootContext", "RunningHost");
        assertThat(MAIN.get(ROOT + ".internal.assembly.member.RaftMemberComponents")
                        .getDirectDependenciesToSelf())
                .extracting(dependency -> dependency.getOriginClass().getName())
                .isNotEmpty()
                .allMatch(
                        name -> name.matches(
                                ROOT + "\\.(Raft|RaftBuilder|RaftHost|internal\\."
                                        + "(hosts\\.root\\.ReplicaPlacementCoordinator|assembly\\.member\\.MemberHandle.*|(assembly\\.process|hosts|hosts\\.replicas)\\.[^.]*))"));
    }

    @Test
    void aGroupReachesProcessWideComponentsOnlyThroughItsContext() {
        assertThat(pathsToTheHost("Raft")).isEmpty();
        assertThat(pathsToTheHost("RaftBuilder")).contains("RaftBuilder > ServerProcessComponents");
        assertThat(pathsToTheHost("internal.requests.version.ClusterMinimumVersionRaiser"))
                .contains("ClusterMinimumVersionRaiser > DataDirectoryDowngradeGuard > DataDirectory");
    }

    /** Follows a class's dependencies through the framework's internal packages, until they reach a part of the host. */
    private static List<String> pathsToTheHost(String start) {
        JavaClass first = MAIN.get(ROOT + "." + start);
        Map<JavaClass, String> paths = new HashMap<>(Map.of(first, first.getSimpleName()));
        Queue<JavaClass> open = new ArrayDeque<>(List.of(first));
        List<String> found = new ArrayList<>();
        while (!open.isEmpty()) {
            JavaClass origin = open.remove();
            for (Dependency dependency : origin.getDirectDependenciesFromSelf()) {
                JavaClass target = dependency.getTargetClass().getBaseComponentType();
                String path = paths.get(origin) + " > " + target.getSimpleName();
                if (HOST_PARTS.matcher(target.getName()).matches()) {
                    found.add(path);
                } else if (target.getName().startsWith(ROOT + ".internal.")
                        && !target.getPackageName().endsWith(".access")
                        && paths.putIfAbsent(target, path) == null) {
                    open.add(target);
                }
            }
        }
        return found;
    }

    @Test
    void onlyTheEntryPointsUseTheEventLoop() {
        assertThat(usersOf(".node.internal.loop.RaftEventLoop"))
                .containsOnly("RaftNode", "AgentRunner", "Node", "NodeLeadership", "NodeProgress");
    }

    private static Stream<String> usersOf(String name) {
        return MAIN.get(ROOT + name).getDirectDependenciesToSelf().stream()
                .map(dependency -> dependency.getOriginClass().getSimpleName());
    }

    /** A message may contain a user's text, so decisions rest on its {@code Reason}. */
    @Test
    void onlyThePhraseMatcherSearchesAMessageForAPhrase() throws IOException {
        String phrases = Stream.of(Reason.values())
                .map(reason -> reason.words().strip())
                .filter(words -> words.contains(" "))
                .map(Pattern::quote)
                .collect(Collectors.joining("|"));
        Pattern search = Pattern.compile(
                "\\.(contains|startsWith|endsWith|equals|indexOf|matches|quote|compile)\\(\\s*([\\w.]*\\bwords\\b|\"[^\"]*("
                        + phrases + "))");
        List<String> searching = new ArrayList<>();
        for (String folder : List.of("engine", "libraries", "programs", "testing", "coracle-cli")) {
            try (Stream<Path> files = Files.walk(PROJECT.resolve(folder))) {
                for (Path file : files.filter(each -> each.toString().matches(".*src.main.*\\.java"))
                        .toList()) {
                    if (search.matcher(Files.readString(file)).find()) {
                        searching.add(file.getFileName().toString());
                    }
                }
            }
        }
        assertThat(searching).containsExactly("PhraseMatcher.java");
    }

    @Test
    void theRulesSeeTheClassesOfEveryModule() {
        for (Rules.Module module : Rules.MODULES) {
            String inside = (ROOT + module.packages()).replace("..", "");
            assertThat(MAIN)
                    .as(module.name())
                    .anyMatch(found -> found.getPackageName().equals(inside)
                            || found.getPackageName().startsWith(inside + "."));
        }
    }

    /** The command line may use neither {@code testing} nor {@code verification}, which keeps them out of the archive. */
    @Test
    void mainCodeDependsOnlyOnItsOwnFolderAndThoseBelowIt() throws Exception {
        Map<String, List<String>> allowed = Map.of(
                "engine", List.of("engine"),
                "libraries", List.of("engine", "libraries"),
                "testing", List.of("engine", "libraries", "testing"),
                "programs", List.of("engine", "libraries", "programs"),
                "coracle-cli", List.of("engine", "libraries", "programs"),
                "verification", List.of("engine", "libraries", "testing", "programs", "coracle-cli", "verification"));
        List<MavenModule> modules = MavenModule.findAll(PROJECT);
        Map<String, String> folders =
                modules.stream().collect(Collectors.toMap(MavenModule::artifactId, MavenModule::folder));

        assertThat(folders.values()).hasSameElementsAs(allowed.keySet());
        assertThat(modules).flatMap(MavenModule::mainDependencies).contains("coracle", "coracle-scenarios");
        for (MavenModule module : modules) {
            for (String dependency : module.mainDependencies()) {
                assertThat(folders.get(dependency))
                        .as("the folder of %s, on which %s depends", dependency, module.artifactId())
                        .isIn(allowed.get(module.folder()));
            }
        }
    }

    @Test
    void thePackagesOfTheScenariosFormNoCycle() {
        SlicesRuleDefinition.slices()
                .matching(ROOT + ".scenarios.(*)..")
                .should()
                .beFreeOfCycles()
                .check(MAIN);
    }

    @Test
    void verificationModulesAreNeitherInstalledNorDeployed() throws Exception {
        assertThat(MavenModule.findAll(PROJECT))
                .filteredOn(module -> module.folder().equals("verification"))
                .isNotEmpty()
                .allSatisfy(module -> assertThat(module.select(
                                "/project/properties/*[self::maven.install.skip or self::maven.deploy.skip]"))
                        .as(module.artifactId())
                        .containsExactly("true", "true"));
    }

    /**
     * Checks a rule, and that it sees each of those who break it and nobody else.
     *
     * @param breakers how the lines begin, after the root, that it must report
     */
    private static void holds(Function<Rules, ArchRule> rule, String... breakers) {
        rule.apply(new Rules(ROOT)).check(MAIN);
        List<String> report = rule.apply(new Rules(VIOLATING))
                .evaluate(BREAKERS)
                .getFailureReport()
                .getDetails();
        assertThat(breakers)
                .allSatisfy(breaker -> assertThat(report)
                        .anySatisfy(line -> assertThat(line).contains("<" + VIOLATING + "." + breaker)));
        assertThat(report)
                .allSatisfy(line -> assertThat(breakers)
                        .anySatisfy(breaker -> assertThat(line).contains(VIOLATING + "." + breaker)));
    }
}
