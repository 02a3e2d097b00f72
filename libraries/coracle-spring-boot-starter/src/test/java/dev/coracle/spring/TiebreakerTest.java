package dev.coracle.spring;

import dev.coracle.Raft;
import dev.coracle.RaftListener;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.context.event.ContextRefreshedEvent;

/** The bean of docs/guide/two-sites.md. */
@Tag("slow")
class TiebreakerTest {
    private final List<String> founders = Ports.addresses(2);

    @TempDir
    Path folder;

    @Configuration(proxyBeanMethods = false)
    static class Application {
        @Bean
        Sum sum() {
            return new Sum();
        }

        @Bean
        @Profile("tiebreaker")
        ApplicationListener<ContextRefreshedEvent> tiebreaker(Raft<?, ?, ?> raft) {
            return event -> raft.setApplicationRunning(false);
        }
    }

    @Test
    void aTiebreakerPassesOnTheLeadershipAfterItsContextHasStarted() throws Exception {
        AtomicBoolean hasLed = new AtomicBoolean();
        CompletableFuture<Void> finished = new CompletableFuture<>();
        FutureTask<?> site = new FutureTask<>(() -> instance(1).run(context -> finished.join()));
        new Thread(site).start();
        try {
            instance(0)
                    .withBean(RaftListener.class, () -> new RaftListener() {
                        @Override
                        public void onLeadershipGained(long term) {
                            hasLed.set(true);
                        }
                    })
                    .withInitializer(context -> context.getEnvironment().setActiveProfiles("tiebreaker"))
                    .run(context -> {
                        Raft<?, ?, ?> raft = context.getBean(Raft.class);
                        Await.until("the tiebreaker has led", () -> {
                            raft.transferLeadership(raft.id())
                                    .exceptionally(failure -> null)
                                    .join();
                            return hasLed.get();
                        });
                        Await.until(
                                "the site leads",
                                () -> raft.leader()
                                        .filter(leader -> leader.id() != raft.id())
                                        .isPresent());
                    });
        } finally {
            finished.complete(null);
            site.get();
        }
    }

    private ApplicationContextRunner instance(int number) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(RaftAutoConfiguration.class))
                .withUserConfiguration(Application.class)
                .withPropertyValues(
                        "coracle.raft-address=" + founders.get(number),
                        "coracle.founders=" + String.join(",", founders),
                        "coracle.data-directory=" + folder.resolve("member-" + number));
    }
}
