package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.asyncDispatch;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.request;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.http.HttpMethod;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.MvcResult;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.servlet.config.annotation.DelegatingWebMvcConfiguration;
import org.sqlite.SQLiteDataSource;

/** Runs the tutorial's classes, properties and SQL on one host. Each of its commands must print what the page shows. */
@Tag("slow")
@Timeout(120)
class LedgerTutorialTest {
    private final String page =
            Files.readString(Path.of(System.getProperty("coracle.root"), "docs/guide/first-ledger.md"));
    private final SQLiteDataSource database = new SQLiteDataSource();
    private final Semaphore published = new Semaphore(0);

    @TempDir
    Path folder;

    LedgerTutorialTest() throws Exception {}

    @Test
    void theLedgerAnswersAsThePageShows() throws Exception {
        database.setUrl("jdbc:sqlite:" + folder.resolve("ledger.db"));
        database.setBusyTimeout(60_000);
        try (var connection = database.getConnection();
                var statement = connection.createStatement()) {
            statement.executeUpdate(blocks("sql").get(0));
        }
        List<String> steps = matches("(?ms)^\\$ (.*?)(?=^\\$ |^```)", page);
        assertThat(steps).anyMatch(step -> step.startsWith("sqlite3")).hasSizeGreaterThan(5);
        try (URLClassLoader loader = compile()) {
            new WebApplicationContextRunner()
                    .withClassLoader(loader)
                    .withConfiguration(AutoConfigurations.of(
                            RaftHostAutoConfiguration.class,
                            EntitiesAutoConfiguration.class,
                            RaftWebAutoConfiguration.class))
                    .withUserConfiguration(loader.loadClass("ledger.Ledger"), DelegatingWebMvcConfiguration.class)
                    .withBean(DataSource.class, () -> database)
                    .withBean(BeanPostProcessor.class, CountsBatches::new)
                    .withPropertyValues(
                            matches("(?m)^(coracle.*)", blocks("properties").get(0))
                                    .toArray(String[]::new))
                    .withPropertyValues(
                            "instance=1",
                            "spring.boot.enableautoconfiguration=false",
                            "coracle.in-memory=true",
                            "coracle.raft-address=127.0.0.1:0",
                            "coracle.tick-interval=20ms",
                            "coracle.request-timeout=30s")
                    .run(context -> {
                        MockMvc web =
                                MockMvcBuilders.webAppContextSetup(context).build();
                        for (String step : steps) {
                            String[] parts = step.split("\n", 2);
                            if (step.startsWith("curl")) {
                                curl(web, parts[0], parts[1]);
                            } else {
                                awaitRows(
                                        matches("'(.*)'", parts[0]).get(0),
                                        parts[1].lines().toList());
                            }
                        }
                    });
        }
    }

    private URLClassLoader compile() throws Exception {
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-parameters", "-d", folder.toString()));
        for (String code : blocks("java")) {
            String name =
                    matches("(?m)^(?:public )?(?:class|record) (\\w+)", code).get(0);
            arguments.add(
                    Files.writeString(folder.resolve(name + ".java"), code).toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        return new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
    }

    private static void curl(MockMvc web, String command, String shown) throws Exception {
        String method = command.contains("-X PUT") ? "PUT" : command.contains(" -d ") ? "POST" : "GET";
        var builder = request(
                HttpMethod.valueOf(method), matches(":808\\d(\\S+)", command).get(0));
        // The builder's own methods have other signatures under Spring 7.
        var request = builder.buildRequest(web.getDispatcherServlet().getServletContext());
        matches("'Idempotency-Key: (.*?)'", command).forEach(key -> request.addHeader("Idempotency-Key", key));
        matches(" -d (\\S+)", command)
                .forEach(pair -> request.addParameter(pair.split("=", 2)[0], pair.split("=", 2)[1]));
        MvcResult started = web.perform(context -> request).andReturn();
        started.getAsyncResult(60_000);
        var json = new ObjectMapper();
        JsonNode answer = json.readTree(
                web.perform(asyncDispatch(started)).andReturn().getResponse().getContentAsString());
        JsonNode expected = json.readTree(shown.replace(", …", ""));
        if (shown.contains("…")) {
            assertThat(answer.properties()).as(command).containsAll(expected.properties());
        } else {
            assertThat(answer).as(command).isEqualTo(expected);
        }
    }

    private void awaitRows(String sql, List<String> shown) throws Exception {
        while (rows(sql).size() < shown.size()) {
            published.acquire();
        }
        assertThat(rows(sql)).isEqualTo(shown);
    }

    private List<String> rows(String sql) throws SQLException {
        try (var connection = database.getConnection();
                var statement = connection.createStatement();
                var found = statement.executeQuery(sql)) {
            List<String> rows = new ArrayList<>();
            while (found.next()) {
                rows.add(found.getString(1) + "|" + found.getString(2) + "|" + found.getString(3));
            }
            return rows;
        }
    }

    private final class CountsBatches implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            return bean instanceof PublisherBean<?> publisher ? counted(publisher) : bean;
        }

        private <T> PublisherBean<T> counted(PublisherBean<T> bean) {
            return PublisherBean.of(bean.topic(), events -> bean.publish(events).thenRun(published::release));
        }
    }

    private List<String> blocks(String language) {
        return matches("(?ms)^```" + language + "\\n(.*?)^```", page);
    }

    private static List<String> matches(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
