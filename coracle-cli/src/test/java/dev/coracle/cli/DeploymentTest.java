package dev.coracle.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.etcd.internal.call.BytesMarshaller;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/**
 * Runs the members that the files in {@code deploy} describe, by the commands in these files. Each member has an address of
 * 127.0.0.0/8 to itself, as it would have in a container; the names in the commands lead there. The paths and the wildcard
 * address are replaced in the commands, since the members share this machine.
 */
@Tag("long")
class DeploymentTest {
    private static final Path DEPLOY = Path.of(System.getProperty("coracle.root"), "deploy");

    @TempDir
    private Path root;

    private final List<Member> members = new ArrayList<>();
    private final HttpClient web =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();
    private final List<String> written = new ArrayList<>();
    private int lastAddress;

    @BeforeEach
    void createTheSecret() {
        PrintWriter out = new PrintWriter(System.out, true, ISO_8859_1);
        assertThat(Main.run(out, out, "tls", "init", root.resolve("cluster.pem").toString()))
                .isZero();
    }

    @AfterEach
    void killWhatIsLeft() {
        members.forEach(Member::kill);
    }

    @Test
    void theMembersOfTheComposeFileSurviveWhatHappensToContainers() throws Exception {
        Map<?, ?> file = new Yaml().load(Files.readString(DEPLOY.resolve("compose.yaml")));
        for (Map.Entry<?, ?> service : at(file, "services").entrySet()) {
            members.add(container(service, Map.of()));
        }
        surviveWhatHappensToContainers();
        endAll();
    }

    @Test
    void theMembersOfTheStatefulSetSurviveWhatHappensToPods() throws Exception {
        Map<?, ?> set = statefulSet("kubernetes.yaml");
        for (int i = 0; i < (Integer) set.get("replicas"); i++) {
            members.add(pod(set, i, ""));
        }
        surviveWhatHappensToContainers();

        Member more = pod(set, members.size(), "");
        members.add(more);
        startAtNewAddresses(List.of(more));
        write("there is one more");
        members.remove(more);
        assertThat(more.end()).as(more::printed).isZero();
        Member founder = members.get(0);
        Matcher id = Pattern.compile("\"(\\d+)\":\\{\"addr\":\"" + Pattern.quote(more.host))
                .matcher(ask("GET", founder, "/peers").orElseThrow());
        assertThat(id.find()).isTrue();
        Process removal = founder.run(
                root.resolve("removal.log"),
                List.of(launcher().toString(), "cluster", "remove", id.group(1), "--at", founder.host + ":60061"));
        assertThat(removal.waitFor())
                .as(() -> read(root.resolve("removal.log")))
                .isZero();
        write("there is one less");
        endAll();
    }

    @Test
    void thePodsOfTheStoreNeedOneConfigurationAndNoOperator() throws Exception {
        Map<?, ?> set = statefulSet("store-kubernetes.yaml");
        Member last = storePod(set, 2);
        members.add(last);
        moveAndStart(List.of(last));
        until("a pod says for whom it waits", () -> last.printed().matches("(?s).*is waiting for store-0.*store-1.*"));
        assertThat(ask("GET", last, "/health/live")).isPresent();
        assertThat(ask("GET", last, "/health/ready")).isEmpty();

        // Their names do not resolve before this.
        members.addAll(0, List.of(storePod(set, 0), storePod(set, 1)));
        startAtNewAddresses(members.subList(0, 2));
        assertThat(awaitVoters()).containsExactly(1L, 2L, 3L);
        until("a write succeeds", () -> callEtcd(last, "Put", "key", "kept").isPresent());
        runTheNightlyBackup(last);

        Member first = members.get(0);
        first.kill();
        first.loseDisk();
        first.address = "127.0.60." + ++lastAddress;
        first.start();
        until("it joins while its name leads elsewhere", () -> first.printed().contains("store ready"));
        members.addAll(List.of(storePod(set, 3), storePod(set, 4)));
        startAtNewAddresses(members.subList(3, 5));
        assertThat(awaitVoters()).contains(2L, 3L).doesNotContain(1L);
        until(
                "the write is read",
                () -> callEtcd(first, "Range", "key").orElse("").contains("kept"));

        List<Member> founders = members.subList(0, 3);
        founders.forEach(Member::kill);
        for (Member founder : founders) {
            founder.loseDisk();
        }
        moveAndStart(founders);
        until("the later pods are found", () -> first.printed().contains("a majority of the cluster at [store-3."));
        assertThat(founders)
                .allSatisfy(
                        founder -> assertThat(founder.data.resolve("cluster")).doesNotExist());
        endAll();
    }

    @Test
    void theContainersOfTheStoreFoundACluster() throws Exception {
        Map<?, ?> file = new Yaml().load(Files.readString(DEPLOY.resolve("store-compose.yaml")));
        for (Map.Entry<?, ?> service : at(file, "services").entrySet()) {
            members.add(container(service, Map.of("CORACLE_REQUEST_TIMEOUT", "2s")));
        }
        startAtNewAddresses(members);
        assertThat(awaitVoters()).containsExactly(1L, 2L, 3L);
    }

    private void runTheNightlyBackup(Member member) throws Exception {
        Map<?, ?> pod = at(spec("backup-kubernetes.yaml", "CronJob"), "jobTemplate", "spec", "template", "spec");
        Map<?, ?> container = (Map<?, ?>) ((List<?>) pod.get("containers")).get(0);
        Path folder = Files.createDirectory(root.resolve("backups"));
        for (String name : List.of("1.backup.gz", "2.backup.gz")) {
            Files.setLastModifiedTime(Files.createFile(folder.resolve(name)), FileTime.fromMillis(0));
        }
        List<String> command = new ArrayList<>(List.of("env", "-u", "CORACLE_TLS_FILE"));
        for (Object entry : (List<?>) container.get("env")) {
            if (entry instanceof Map<?, ?> variable
                    && variable.get("name").toString().startsWith("CORACLE_")) {
                command.add(variable.get("name") + "="
                        + member.onThisMachine(variable.get("value").toString()));
            }
        }
        command.addAll(List.of("FOLDER=" + folder, "MEMBERS=" + member.host + ":60061"));
        ((List<?>) container.get("command")).forEach(word -> command.add(word.toString()));
        Path log = root.resolve("backup.log");

        assertThat(member.run(log, command).waitFor()).as(() -> read(log)).isZero();

        assertThat(folder.toFile().list())
                .as("the new backup, and the newest of the expired ones")
                .hasSize(2)
                .contains("2.backup.gz")
                .anyMatch(name -> name.matches("\\d+T\\d+Z.backup.gz"));
        until(
                "the backup has an age",
                () -> ask("GET", member, "/metrics").orElse("").matches("(?s).*\ncoracle_backup_age_seconds \\d.*"));
    }

    private Member container(Map.Entry<?, ?> service, Map<String, String> moreVariables) throws IOException {
        String name = service.getKey().toString();
        Map<?, ?> settings = (Map<?, ?>) service.getValue();
        List<String> command = new ArrayList<>(List.of(launcher().toString()));
        command.addAll(List.of(settings.get("command").toString().trim().split("\\s+")));
        Map<String, String> variables = new HashMap<>(moreVariables);
        if (settings.containsKey("environment")) {
            at(settings, "environment").forEach((key, value) -> variables.put(key.toString(), value.toString()));
        }
        return new Member(name, name, variables, command);
    }

    private Member storePod(Map<?, ?> set, int ordinal) throws IOException {
        return pod(set, ordinal, ".test.svc");
    }

    /** A pod whose variables and arguments are expanded as Kubernetes does it. */
    private Member pod(Map<?, ?> set, int ordinal, String domain) throws IOException {
        Map<?, ?> container = (Map<?, ?>) ((List<?>) at(set, "template", "spec").get("containers")).get(0);
        String name = set.get("serviceName") + "-" + ordinal;
        Map<String, String> fields = Map.of("metadata.name", name, "metadata.namespace", "test");
        Map<String, String> variables = new HashMap<>(Map.of("CORACLE_REQUEST_TIMEOUT", "2s"));
        UnaryOperator<String> expand = text ->
                Pattern.compile("\\$\\((\\w+)\\)").matcher(text).replaceAll(used -> variables.get(used.group(1)));
        for (Object entry : (List<?>) container.get("env")) {
            Map<?, ?> variable = (Map<?, ?>) entry;
            variables.put(
                    variable.get("name").toString(),
                    variable.containsKey("value")
                            ? expand.apply(variable.get("value").toString())
                            : fields.get(at(variable, "valueFrom", "fieldRef").get("fieldPath")));
        }
        List<String> command = new ArrayList<>(List.of(launcher().toString()));
        ((List<?>) container.get("args")).forEach(word -> command.add(expand.apply(word.toString())));
        return new Member(name, name + "." + set.get("serviceName") + domain, variables, command);
    }

    /** Waits until the members are exactly the pods and all vote, and returns their ids. */
    private List<Long> awaitVoters() throws Exception {
        Pattern voter = Pattern.compile("\"(\\d+)\":\\{[^}]*\"(Voter|Leader)\"");
        List<Long> ids = new ArrayList<>();
        until("all pods vote", () -> {
            String peers = ask("GET", members.get(0), "/peers").orElse("");
            ids.clear();
            voter.matcher(peers).results().forEach(found -> ids.add(Long.valueOf(found.group(1))));
            return ids.size() == members.size() && !peers.contains("Learner");
        });
        for (Member member : members) {
            until(
                    member + " is ready",
                    () -> ask("GET", member, "/health/ready").isPresent());
        }
        return ids;
    }

    /** Calls etcd's key-value service with short texts as the request's first fields, and returns the response if it succeeds. */
    private Optional<String> callEtcd(Member member, String method, String... fields) throws IOException {
        StringBuilder request = new StringBuilder();
        for (int i = 0; i < fields.length; i++) {
            request.append((char) ((i + 1) << 3 | 2))
                    .append((char) fields[i].length())
                    .append(fields[i]);
        }
        File secret = root.resolve("cluster.pem").toFile();
        ManagedChannel channel = NettyChannelBuilder.forAddress(member.address, 2379)
                .sslContext(GrpcSslContexts.forClient()
                        .keyManager(secret, secret)
                        .trustManager(secret)
                        .build())
                .overrideAuthority("localhost")
                .build();
        try {
            ClientCall<byte[], byte[]> call = channel.newCall(
                    BytesMarshaller.method("etcdserverpb.KV/" + method, MethodType.UNARY), CallOptions.DEFAULT);
            CompletableFuture<Optional<String>> response = new CompletableFuture<>();
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(byte[] message) {
                            response.complete(Optional.of(new String(message, ISO_8859_1)));
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            response.complete(Optional.empty());
                        }
                    },
                    new Metadata());
            call.request(1);
            call.sendMessage(request.toString().getBytes(ISO_8859_1));
            call.halfClose();
            return response.join();
        } finally {
            channel.shutdownNow();
        }
    }

    private static Map<?, ?> statefulSet(String file) throws IOException {
        return spec(file, "StatefulSet");
    }

    private static Map<?, ?> spec(String file, String kind) throws IOException {
        List<Map<?, ?>> documents = new ArrayList<>();
        new Yaml()
                .loadAll(Files.readString(DEPLOY.resolve(file)))
                .forEach(document -> documents.add((Map<?, ?>) document));
        return at(
                documents.stream()
                        .filter(document -> kind.equals(document.get("kind")))
                        .findAny()
                        .orElseThrow(),
                "spec");
    }

    private static Map<?, ?> at(Map<?, ?> map, String... path) {
        Map<?, ?> found = map;
        for (String key : path) {
            found = (Map<?, ?>) found.get(key);
        }
        return found;
    }

    private void surviveWhatHappensToContainers() throws Exception {
        assertThat(members).hasSize(3);
        Member founder = members.get(0);
        Member joiner = members.get(1);
        startAtNewAddresses(members);
        write("the cluster has begun");

        founder.kill();
        startAtNewAddresses(List.of(founder));
        write("the founder has moved");

        for (Member member : List.of(founder, joiner)) {
            member.kill();
            member.loseDisk();
            startAtNewAddresses(List.of(member));
            write(member.name + " has lost its disk");
        }

        members.forEach(Member::kill);
        startAtNewAddresses(members);
        write("all have moved");
    }

    private void endAll() throws InterruptedException {
        for (Member member : members) {
            assertThat(member.end()).as(member::printed).isZero();
        }
    }

    /** As orchestrators do: all at once, and nobody is told the new addresses. */
    private void moveAndStart(List<Member> started) throws IOException {
        launcher();
        started.forEach(member -> member.address = "127.0.60." + ++lastAddress);
        StringBuilder hosts = new StringBuilder();
        members.forEach(member -> hosts.append(member.address + " " + member.host + "\n"));
        Path written = Files.writeString(root.resolve("hosts.new"), hosts);
        Files.move(written, root.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
        for (Member member : started) {
            member.start();
        }
    }

    private void startAtNewAddresses(List<Member> started) throws Exception {
        moveAndStart(started);
        for (Member member : started) {
            until(member + " is ready", () -> {
                assertThat(member.process.isAlive()).as(member::printed).isTrue();
                return member.printed().contains("store ready");
            });
        }
    }

    /** Writes through each member, and reads all that was ever written through the next one, which knows all members. */
    private void write(String when) throws Exception {
        for (int i = 0; i < members.size(); i++) {
            Member writer = members.get(i);
            Member reader = members.get((i + 1) % members.size());
            String path = "/store/" + written.size() + "/";
            String value = when.replace(' ', '-') + "-by-" + writer.name;
            until(
                    writer + " writes when " + when,
                    () -> ask("PUT", writer, path + value).isPresent());
            written.add(value);
            for (int key = 0; key < written.size(); key++) {
                String read = "/store/" + key;
                Optional<String> expected = Optional.of(written.get(key));
                until(
                        reader + " reads " + expected,
                        () -> ask("GET", reader, read).equals(expected));
            }
            until(
                    reader + " knows all members when " + when,
                    () -> ask("GET", reader, "/peers")
                            .filter(peers -> peers.split("\"addr\"", -1).length == members.size() + 1)
                            .isPresent());
        }
    }

    /** What a member answers with status 200. */
    private Optional<String> ask(String method, Member member, String path) throws InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + member.address + ":8001" + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofSeconds(7))
                .build();
        try {
            HttpResponse<String> response = web.send(request, HttpResponse.BodyHandlers.ofString());
            return response.statusCode() == 200 ? Optional.of(response.body()) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Waits for a condition, and prints the members' output if the wait fails. */
    private void until(String what, Callable<Boolean> condition) {
        try {
            Await.until(what, condition);
        } catch (AssertionError e) {
            members.forEach(member -> System.out.println("== " + member + "\n" + member.printed()));
            throw e;
        }
    }

    /** A container. */
    private final class Member {
        private final String name;
        private final String host;
        private final Map<String, String> environment;
        private final List<String> command;
        private final Path data;
        private final Path output;
        private String address = "";
        private Process process;

        /**
         * A member that is not started yet.
         *
         * @param host the name by which the others find it
         */
        Member(String name, String host, Map<String, String> environment, List<String> command) {
            this.name = name;
            this.host = host;
            this.environment = environment;
            this.command = command;
            data = root.resolve(name).resolve("data");
            output = root.resolve(name + ".log");
        }

        void start() throws IOException {
            Files.createDirectories(data);
            process = run(output, command.stream().map(this::onThisMachine).toList());
        }

        /** Runs a command in the place of this container. */
        Process run(Path log, List<String> words) throws IOException {
            ProcessBuilder builder = new ProcessBuilder(words);
            environment.forEach((name, value) -> builder.environment().put(name, onThisMachine(value)));
            String programs = root + ":" + System.getProperty("java.home") + "/bin:";
            builder.environment().merge("PATH", programs, (inherited, added) -> added + inherited);
            String options = String.join(" ", Jvm.small().options()) + " -Djdk.net.hosts.file=";
            builder.environment().put("JAVA_TOOL_OPTIONS", options + root.resolve("hosts"));
            return builder.redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
        }

        private String onThisMachine(String word) {
            return word.replace("0.0.0.0", address)
                    .replace("/data", data.toString())
                    .replace("/tls/", root + "/");
        }

        void kill() {
            if (process != null) {
                process.destroyForcibly().onExit().join();
            }
        }

        /** Sends SIGTERM, and returns the exit status. */
        int end() throws InterruptedException {
            process.destroy();
            assertThat(process.waitFor(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            return process.exitValue();
        }

        void loseDisk() throws IOException {
            try (Stream<Path> files = Files.walk(data)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }

        String printed() {
            return read(output);
        }

        @Override
        public String toString() {
            return name + " at " + address;
        }
    }

    private static String read(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The launcher of the image, which finds this build's classes instead of those in the image. */
    private Path launcher() throws IOException {
        Path launcher = root.resolve("coracle");
        if (!Files.exists(launcher)) {
            Path classPath = Files.writeString(
                    root.resolve("jib-classpath-file"), Jvm.small().classPath());
            String script = Files.readString(DEPLOY.resolve("image/usr/local/bin/coracle"));
            Files.writeString(launcher, script.replace("/app/jib-classpath-file", classPath.toString()));
            assertThat(launcher.toFile().setExecutable(true)).isTrue();
        }
        return launcher;
    }
}
