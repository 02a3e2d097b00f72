package dev.coracle.server.internal.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.StatusPage;
import dev.coracle.server.MemstoreMain;
import dev.coracle.server.StoreMain;
import dev.coracle.server.internal.memstore.InMemoryMapStateMachine;
import dev.coracle.server.internal.memstore.MapCommand;
import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import dev.coracle.store.StoreException;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The status page in a browser, at a plain HTTP host name, to which browsers send no {@code Sec-Fetch-Site}. */
@Tag("long")
@Timeout(300)
class StatusPageBrowserTest {
    private static final String CLUSTER = "<b>orders</b>";
    private static final String HEALTHY = "Healthy, survives one failure";

    @TempDir
    private Path folder;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private List<String> addresses;
    private Browser browser;

    @BeforeEach
    void openBrowser() throws Exception {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver");
        browser = new Browser(folder);
        opened.push(browser);
        addresses = Ports.addresses(4);
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void thePageFollowsFailuresAndRefusesOtherSites() throws Exception {
        Process first = startFirst(MemstoreMain.class);
        Raft<?, ?, ?> second = join(2);
        Raft<?, ?, ?> third = join(3);
        String page = "http://" + addresses.get(0).replace("127.0.0.1", "cluster.test");

        submitFromAnotherSite(page + "/cluster/3/remove");
        browser.awaitText("body", "Origin \"http://other.test");
        assertThat(second.members()).hasSize(3);

        browser.open(page);
        browser.awaitText("#headline", HEALTHY);
        assertThat(browser.text("#cluster")).isEqualTo(CLUSTER);
        assertThat(browser.text("main")).doesNotContain("Locks");
        browser.click(".member [name=snapshot]");
        browser.confirm();
        browser.awaitText(".member output", "Snapshot: done");
        assertThat(browser.text(".member output")).containsPattern("^\\d\\d.\\d\\d.\\d\\d");

        browser.run("getSelection().selectAllChildren(document.querySelector('.address'))");
        third.close();
        browser.awaitText("#headline", "Degraded, survives no failure");
        browser.awaitText(".member[data-key='3'][data-severity=critical]", "No answer");
        browser.awaitText("#events", "member 3 stopped answering");
        browser.run("window.confirm = () => true; document.querySelector('.member [name=remove]').click()");
        browser.awaitText(".member output", "Remove: refused");
        join(3);
        browser.awaitText("#events", "member 3 is back");
        browser.awaitText("#headline", HEALTHY);
        assertThat(browser.run("return getSelection().toString()")).isEqualTo(addresses.get(1));

        signal("STOP", first);
        browser.awaitText("#headline", "No status from member 1");
        assertThat(browser.text("#members")).contains("Unknown").doesNotContain("Healthy", "leads");
        signal("CONT", first);
        browser.awaitText("#headline", HEALTHY);
    }

    @Test
    void thePageOfAStoreShowsAHolderAndItsWaitersAndFreesTheLock() throws Exception {
        startFirst(StoreMain.class);
        String page = "http://" + addresses.get(0).replace("127.0.0.1", "cluster.test");
        String name = "<img src=x>é/\n";
        Store holder = connect("<i>web-1</i>");
        Hold first = holder.lock(name).acquire();
        CompletableFuture<Hold> second = connect("web-2").lock(name).acquireAsync();

        String encoded = Base64.getUrlEncoder().withoutPadding().encodeToString(name.getBytes(StandardCharsets.UTF_8));
        submitFromAnotherSite(page + "/locks/free/" + encoded + "~" + first.token());
        browser.awaitText("body", "Origin \"http://other.test");

        browser.open(page);
        browser.awaitText(".holders", "token " + first.token() + ", since ");
        browser.awaitText(".waiters", "web-2");
        assertThat(browser.text("#locks tbody")).contains("<img src=x>é/\\u000a", "<i>web-1</i>");
        assertThat(browser.text("#size")).contains("of 128 MiB");

        // Behind web-2 waits a client that says as little of itself as etcd's do.
        long lease = holder.keys().grant(Duration.ofHours(1)).join().id();
        String leaseText = "lease " + Long.toHexString(lease);
        String key = "<img src=x>é%2F\n/" + Long.toHexString(lease);
        holder.keys().put(Op.put(key, "").withLease(lease)).join();
        browser.awaitText(".waiters li:nth-child(2)", leaseText);

        try (Hold spaced = holder.lock("z  z ").acquire()) {
            browser.awaitText("#locks tbody", "token " + spaced.token());
            assertThat(browser.text("#locks tbody")).contains("z\\u0020 z\\u0020");
        }
        Await.until(
                "the page drops the lock", () -> !browser.text("#locks tbody").contains("z\\u0020"));

        browser.click("#locks [name=free]");
        assertThat(browser.confirm()).contains("token " + first.token()).doesNotContain("never notice");
        browser.awaitText("#freed", "done");
        first.lost().join();
        second.join().close();

        browser.awaitText(".holders", leaseText);
        browser.click("#locks [name=free]");
        assertThat(browser.confirm()).contains("may never notice");
        browser.awaitText("#freed", "Revoke " + leaseText);
        browser.click("#locks [name=revoke]");
        browser.confirm();
        browser.awaitText("#freed", "Revoke " + leaseText + ": done");
        browser.awaitText("#locks", "Nobody holds a lock.");
        assertThat(browser.run("return document.activeElement.parentElement.id"))
                .isEqualTo("freed");
        assertThatThrownBy(holder.keys().lease(lease)::join).hasCauseInstanceOf(StoreException.class);
    }

    @Test
    void thePageOfAHostShowsItsGroupsInAGrid() throws Exception {
        MemberObserver observer = new MemberObserver();
        var type = GroupType.of("map", group -> new InMemoryMapStateMachine(), MapCommand.CODEC, MapCommand.RESULT);
        RaftHost host = RaftHost.builder()
                .raftAddress(addresses.get(1))
                .dataDirectory(folder.resolve("host"))
                .segmentBytes(1 << 20)
                .zone("north")
                .shards("maps", type.replicas(3), 3)
                .start();
        opened.push(host);
        AtomicReference<StatusPage> page = new AtomicReference<>(new StatusPage(host, observer));
        HttpServer site = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        site.createContext("/", exchange -> {
            try (exchange) {
                var response =
                        page.get().get(exchange.getRequestURI().getPath()).join();
                exchange.getResponseHeaders().set("Content-Type", response.contentType());
                exchange.sendResponseHeaders(response.status(), 0);
                exchange.getResponseBody().write(response.body().getBytes(StandardCharsets.UTF_8));
            }
        });
        site.start();
        opened.push(() -> site.stop(0));

        browser.open("http://cluster.test:" + site.getAddress().getPort());
        browser.awaitText("#grid .zones", "north");
        browser.awaitText("#detail", "Serving groups: 3 of 3");
        host.replica("maps/2").orElseThrow().close();
        browser.awaitText("#grid tr:first-child:has([data-state=stopped])", "maps/2");
        browser.run("const field = document.querySelector('#group-name'); field.value = 'MAPS/1'; field.oninput()");
        assertThat(browser.text("#grid tbody")).contains("maps/1").doesNotContain("maps/2");

        assertThat(browser.text("main")).contains("Balance leaders");
        page.updateAndGet(StatusPage::readOnly);
        Await.until("the buttons are gone", () -> !browser.text("main").contains("Balance leaders"));
    }

    @Test
    void thePageNamesTheMissingFounderAndAppearsWhenItStarts() throws Exception {
        String[] founders = {addresses.get(1), addresses.get(2)};
        launchFirst(MemstoreMain.class, "--founders", String.join(",", founders));
        Await.until("the web port is open", () -> isOpen(addresses.get(0)));

        browser.open("http://" + addresses.get(0).replace("127.0.0.1", "cluster.test"));
        browser.awaitText("body", "it is waiting for " + founders[1]);
        opened.push(builder(2).founders(founders).start());
        browser.awaitText("#detail", "Working voters: 2 of 2");
    }

    private static boolean isOpen(String address) {
        URI uri = URI.create("//" + address);
        try (Socket socket = new Socket(uri.getHost(), uri.getPort())) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    private Store connect(String process) {
        Store store = Store.builder()
                .processName(process)
                .leaseTtl(Duration.ofSeconds(20))
                .requestTimeout(Duration.ofSeconds(30))
                .connect(client -> client.addresses(addresses.get(1)));
        opened.push(store);
        return store;
    }

    /** Node 1 serves the page. It has a process of its own, so that it can be frozen. */
    private Process launchFirst(Class<?> program, String... options) throws Exception {
        List<String> command = Jvm.small().command(program);
        // A web port on loopback accepts only the host name in --web-server.
        command.add(
                1,
                "-Djdk.net.hosts.file="
                        + Files.writeString(folder.resolve("hosts"), "127.0.0.1 cluster.test localhost"));
        command.addAll(List.of(
                "--web-server",
                addresses.get(0).replace("127.0.0.1", "cluster.test"),
                "--raft-addr",
                addresses.get(1)));
        command.addAll(List.of(
                "--cluster-name", CLUSTER, "--data-dir", folder.resolve("1").toString()));
        command.addAll(List.of(options));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        opened.push(() -> process.destroyForcibly().waitFor());
        return process;
    }

    private Process startFirst(Class<?> program) throws Exception {
        Process process = launchFirst(program);
        assertThat(process.inputReader()
                        .lines()
                        .filter(line -> line.contains("store ready"))
                        .findFirst())
                .isPresent();
        return process;
    }

    private Raft<?, ?, ?> join(int id) throws Exception {
        Raft<?, ?, ?> member = builder(id).join(addresses.get(1)).start();
        opened.push(member);
        return member;
    }

    private RaftBuilder<?, ?, ?> builder(int id) {
        return Raft.builder(new InMemoryMapStateMachine(), MapCommand.CODEC, MapCommand.RESULT)
                .clusterName(CLUSTER)
                .raftAddress(addresses.get(id))
                .dataDirectory(folder.resolve(String.valueOf(id)));
    }

    private void submitFromAnotherSite(String action) throws Exception {
        byte[] form = ("<form method=post action='" + action + "'><button>Go</button></form>")
                .getBytes(StandardCharsets.UTF_8);
        HttpServer site = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        site.createContext("/", exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().set("Content-Type", "text/html");
                exchange.sendResponseHeaders(200, form.length);
                exchange.getResponseBody().write(form);
            }
        });
        site.start();
        opened.push(() -> site.stop(0));
        browser.open("http://other.test:" + site.getAddress().getPort());
        browser.click("button");
    }

    private static void signal(String name, Process process) throws Exception {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                        .start()
                        .waitFor())
                .isZero();
    }
}
