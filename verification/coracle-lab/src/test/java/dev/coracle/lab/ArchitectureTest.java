package dev.coracle.lab;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import dev.coracle.node.RaftNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPath;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.w3c.dom.Document;

/** Rules that the compiler does not check, in the main code of all modules; and that each of them can fail. */
@Tag("slow")
class ArchitectureTest {
    private static final String ROOT = "dev.coracle";
    private static final Path PROJECT = Path.of(System.getProperty("coracle.root"));
    private static final String VIOLATING = "dev.coracle.lab.violating";

    /** What a process has once. A class that uses one of these is a part of the host, too. */
    private static final Pattern HOST_PARTS = Pattern.compile(
            ROOT + "\\.(World|Network|internal\\.("
                    + "(process|directory|identity|tls|raftify)\\..*|hosts\\.[^.]*|local\\.DeferredNetworkReference|backup\\.BackupSender))");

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
    void theDocsListEveryModuleAfterItsDependencies() throws Exception {
        List<String> listed = Pattern.compile("`(coracle[\\w-]*)`")
                .matcher(firstColumns(architecture()))
                .results()
                .map(match -> match.group(1))
                .toList();
        Map<String, List<String>> modules = mainDependencies();

        assertThat(listed).containsExactlyInAnyOrderElementsOf(modules.keySet());
        assertThat(modules.get("coracle-store")).contains("coracle");
        modules.forEach((module, dependencies) -> assertThat(dependencies)
                .as("the dependencies of %s must come before it in ARCHITECTURE.md", module)
                .isSubsetOf(listed.subList(0, listed.indexOf(module))));
    }

    /** Maps the artifact ID of each module to the modules that its POM declares outside the test scope. */
    private static Map<String, List<String>> mainDependencies() throws Exception {
        XPath xpath = XPathFactory.newInstance().newXPath();
        Map<String, List<String>> modules = new HashMap<>();
        try (Stream<Path> directories = Files.find(
                PROJECT,
                2,
                (path, attributes) -> path.getFileName().toString().startsWith("coracle-")
                        && Files.exists(path.resolve("pom.xml")))) {
            for (Path directory : directories.toList()) {
                Document pom = DocumentBuilderFactory.newInstance()
                        .newDocumentBuilder()
                        .parse(directory.resolve("pom.xml").toFile());
                List<String> dependencies = new ArrayList<>();
                xpath.evaluateExpression(
                                "/project/dependencies/dependency[not(scope='test')]/artifactId[starts-with(., 'coracle')]",
                                pom,
                                XPathNodes.class)
                        .forEach(artifact -> dependencies.add(artifact.getTextContent()));
                modules.put(xpath.evaluate("/project/artifactId", pom), dependencies);
            }
        }
        return modules;
    }

    private static String architecture() throws IOException {
        return Files.readString(PROJECT.resolve("ARCHITECTURE.md"));
    }

    /** Concatenates the first cells of the table rows that begin with a name in backticks. */
    private static String firstColumns(String page) {
        return page.lines()
                .filter(line -> line.startsWith("| `"))
                .map(row -> row.substring(0, row.indexOf(" |")))
                .collect(Collectors.joining());
    }

    @Test
    void thePictureOfTheLayersShowsTheFrameworksPackagesInOrder() throws IOException {
        List<String> bottomUp = new ArrayList<>();
        Pattern.compile("(?m)^  \\d \\w+ +(.*)$")
                .matcher(architecture())
                .results()
                .forEach(layer -> bottomUp.addAll(0, List.of(layer.group(1).split(" +"))));

        assertThat(bottomUp).isEqualTo(PackageOrder.ofFramework(ROOT).packages());
    }

    @Test
    void internalPackagesUseOnlyThoseBeforeThem() {
        holds(
                rules -> PackageOrder.ofFramework(rules.root()).rule(),
                "internal.state.Upwards.laterPackage()",
                "internal.state.Upwards.entryPoint()",
                "metrics.Outsider.internal()");
        PackageOrder.ofNode(ROOT).rule().check(MAIN);
        PackageOrder.ofTransport(ROOT).rule().check(MAIN);
        PackageOrder.ofStore(ROOT).rule().check(MAIN);
        PackageOrder.ofEtcd(ROOT).rule().check(MAIN);
        PackageOrder.ofTestkit(ROOT).rule().check(MAIN);
    }

    @Test
    void eachInternalPackageHasItsPlaceInTheOrderAndInTheDocs() throws IOException {
        String docs = firstColumns(architecture());
        for (PackageOrder order : List.of(
                PackageOrder.ofNode(ROOT),
                PackageOrder.ofFramework(ROOT),
                PackageOrder.ofTransport(ROOT),
                PackageOrder.ofStore(ROOT),
                PackageOrder.ofEtcd(ROOT),
                PackageOrder.ofTestkit(ROOT))) {
            assertThat(MAIN.stream().filter(order::isInternal).map(order::packageOf))
                    .hasSameElementsAs(order.packages());
            assertThat(docs)
                    .containsSubsequence(order.packages().stream()
                            .map(name -> "`" + name + "`")
                            .toList());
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
        assertThat(usersOf(".internal.process.ServerProcessComponents"))
                .containsOnly("RaftBuilder", "RootContext", "RunningHost");
        assertThat(MAIN.get(ROOT + ".internal.member.RaftMemberComponents").getDirectDependenciesToSelf())
                .extracting(dependency -> dependency.getOriginClass().getName())
                .isNotEmpty()
                .allMatch(name -> name.matches(ROOT + "\\.(Raft|RaftBuilder|RaftHost|internal\\."
                        + "(hosts\\.root\\.ReplicaPlacementCoordinator|(process|hosts|hosts\\.replicas)\\.[^.]*))"));
    }

    @Test
    void aGroupReachesProcessWideComponentsOnlyThroughItsContext() {
        assertThat(pathsToTheHost("Raft")).isEmpty();
        assertThat(pathsToTheHost("RaftBuilder")).contains("RaftBuilder > ServerProcessComponents");
        assertThat(pathsToTheHost("internal.version.ClusterMinimumVersionRaiser"))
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
                .containsOnly("RaftNode", "AgentRunner", "Node", "NodeLeadership");
    }

    private static Stream<String> usersOf(String name) {
        return MAIN.get(ROOT + name).getDirectDependenciesToSelf().stream()
                .map(dependency -> dependency.getOriginClass().getSimpleName());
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
