package dev.coracle.server;

import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.StoreMetrics;
import dev.coracle.metrics.StoreStatusPage;
import dev.coracle.node.StorageException;
import dev.coracle.node.transport.DaemonThreadFactory;
import dev.coracle.server.internal.base.ServerLoggers;
import dev.coracle.server.internal.member.MemberProcess;
import dev.coracle.server.internal.settings.ConfigException;
import dev.coracle.server.internal.settings.RaftifyConfig;
import dev.coracle.server.internal.settings.SettingsFile;
import dev.coracle.server.internal.store.StoreOptions;
import dev.coracle.server.internal.web.MemberMeters;
import dev.coracle.server.internal.web.StateMachineHttpRoutes;
import dev.coracle.server.internal.web.WebApi;
import dev.coracle.store.Store;
import dev.coracle.store.StoreLimits;
import java.io.IOException;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The {@code store} command, which runs one member of a {@link Store} for Java clients and etcd clients. Its options,
 * output and exit status follow those of {@link MemstoreCommand}.
 */
@Command(
        name = "store",
        footer = "%nExample:%n  ${COMMAND-FULL-NAME} --raft-address 127.0.0.1:7000 --data-dir data",
        preprocessor = SettingsFile.class,
        customSynopsis = MemberProcess.SYNOPSIS,
        header = "Runs a member of a lock and key-value store with etcd's API.",
        description = {
            "",
            "Java processes connect to --raft-address, and etcd's clients to --listen-client-urls. The web API has the metrics,"
                    + " the health checks and the status page.",
            "",
            MemberProcess.STARTS,
            "",
            MemberProcess.SOURCES
        },
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {MemberProcess.ENDED, MemberProcess.FAILED, MemberProcess.WRONG_ARGUMENTS})
public class StoreCommand implements Callable<Integer> {

    @Mixin
    private StoreOptions member;

    @Mixin
    private MemberProcess process;

    private final Consumer<String> logLevels;

    /**
     * Creates the command, whose arguments picocli sets later.
     *
     * @param logLevels sets the log levels, as for {@link MemstoreCommand#MemstoreCommand(Consumer)}
     */
    public StoreCommand(Consumer<String> logLevels) {
        this.logLevels = logLevels;
    }

    @Override
    public Integer call() {
        return process.call(this::run);
    }

    private int run(RaftifyConfig config) throws ConfigException, StartException, StorageException, IOException {
        MemberObserver observer = new MemberObserver();
        Consumer<RaftBuilder<?, ?, ?>> settings = member.settings(config)
                .andThen(raft -> raft.storageObserver(observer).listener(observer));
        Long maxStateBytes = member.maxStateBytes();
        EtcdServer.Builder clients = member.etcd();
        Store.Builder builder = Store.builder();
        Optional.ofNullable(member.requestTimeout()).ifPresent(builder::requestTimeout);
        try (WebApi web = process.begin(member.isInsecure(), logLevels, StateMachineHttpRoutes.NONE);
                Store store = builder.start(web == null ? settings : settings.andThen(web::observeStartup));
                MemberMeters meters = web == null && clients == null
                        ? null
                        : new MemberMeters(store.member().orElseThrow(), observer, new StoreMetrics(store));
                EtcdServer etcd = clients == null || meters == null
                        ? null
                        : clients.metrics(meters::scrape).start(store)) {
            Raft<?, ?, ?> raft = store.member().orElseThrow();
            if (web != null && meters != null) {
                web.serve(raft, meters, StoreStatusPage.of(store, observer));
            }
            if (maxStateBytes != null) {
                DaemonThreadFactory.named("store-limit")
                        .newThread(() -> setLimit(store, maxStateBytes))
                        .start();
            }
            String urls = etcd == null
                    ? ""
                    : etcd.urls().stream().map(URI::toString).collect(Collectors.joining(",", ", etcd ", ""));
            return process.awaitEnd(raft, web, urls + ", data " + member.directory());
        }
    }

    /** Sets the store's size limit. The limit is replicated, so this waits until the cluster has a leader. */
    private static void setLimit(Store store, long liveBytes) {
        while (true) {
            try {
                StoreLimits limits = store.status().limits();
                if (limits.liveBytes() != liveBytes) {
                    store.setLimits(new StoreLimits(liveBytes, limits.historyBytes()));
                }
                return;
            } catch (RaftException e) {
                if (e.kind() != RaftException.Kind.NO_LEADER && e.certainty() != RaftException.Certainty.UNKNOWN) {
                    ServerLoggers.STORE.warn("--max-state-bytes: the limit was not set: {}", e.getMessage());
                    return;
                }
            }
        }
    }
}
