package dev.coracle.server.internal.member;

import static java.util.stream.Collectors.joining;

import dev.coracle.Member;
import dev.coracle.RaftBuilder;
import dev.coracle.TlsFiles;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.commands.internal.SizeConverter;
import dev.coracle.node.transport.HostPort;
import dev.coracle.server.DirectoryConverter;
import dev.coracle.server.internal.base.NetworkAddressParser;
import dev.coracle.server.internal.base.ServerLoggers;
import dev.coracle.server.internal.settings.ConfigException;
import dev.coracle.server.internal.settings.InitialMembersParser;
import dev.coracle.server.internal.settings.RaftifyConfig;
import dev.coracle.server.internal.settings.RaftifyConfig.Concern;
import dev.coracle.server.internal.settings.SettingsFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;

/**
 * The options that the {@code memstore} and {@code store} commands have in common. Some options have an alias that
 * matches the corresponding {@code RaftBuilder} method. Error messages show the alias if the user typed it, and
 * otherwise the main name.
 */
public abstract class MemberOptions {

    private final String command;

    @Option(
            names = {"--raft-addr", "--raft-address"},
            required = true,
            paramLabel = "HOST:PORT",
            description = "The address to listen on for members and Java clients.")
    private String raftAddress;

    @Option(
            names = {"--advertise-addr", "--advertise-address"},
            paramLabel = "HOST:PORT",
            description = "The address that others connect to; default: --raft-address.")
    private @Nullable String advertisedAddress;

    @ArgGroup
    private @Nullable Origin origin;

    @Option(
            names = {"--data-dir", "--data-directory"},
            converter = DirectoryConverter.class,
            paramLabel = "DIR",
            description = "The data directory; default: ${COMMAND-NAME}-data/HOST-PORT, from --raft-address.")
    private @Nullable Path dataDirectory;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A TOML settings file. The table [${COMMAND-NAME}] holds this command's options. These"
                    + " top-level keys, as in raftify, must be equal on all members: tick_interval, election_tick,"
                    + " heartbeat_tick, snapshot_interval, cluster_id.")
    private @Nullable Path configFile;

    @Option(
            names = "--snapshot-entries",
            paramLabel = "N",
            description = "The number of entries between snapshots; default: 50000.")
    private @Nullable Long snapshotEntries;

    @Option(
            names = "--catch-up-entries",
            paramLabel = "N",
            description = "How many entries before a snapshot are kept for members that are behind; default: 5000.")
    private @Nullable Integer catchUpEntries;

    @Option(
            names = "--cluster-name",
            paramLabel = "NAME",
            description = "The cluster's name. Members with another name are refused; default: default.")
    private @Nullable String clusterName;

    @Option(
            names = "--require-data",
            description = "Refuses to start with an empty data directory, which detects an unmounted volume.")
    private boolean requireData;

    @Option(
            names = "--ignore-cluster",
            paramLabel = "ID",
            description =
                    "Starts this member although the cluster with this ID also claims its address. The startup error shows the ID.")
    private @Nullable String ignoreCluster;

    @Option(
            names = "--skip-entry",
            paramLabel = "CLUSTER:INDEX",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description = "Skips a command that stops every member. Set the value from the error on all members.")
    private List<String> skippedEntries = List.of();

    @Option(
            names = "--priority",
            paramLabel = "N",
            description = "Members with a higher priority are preferred as leader; default: 0.")
    private long priority;

    @Option(
            names = "--request-timeout",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "How long a request may take; default: 5s.")
    private @Nullable Duration requestTimeout;

    @Option(
            names = "--segment-bytes",
            paramLabel = "SIZE",
            converter = SizeConverter.ToInt.class,
            description = "The size of a log segment; default: 64000000.")
    private @Nullable Integer segmentBytes;

    @Option(
            names = "--backup-every",
            paramLabel = "DURATION",
            converter = DurationConverter.WithUnit.class,
            description = "The interval between scheduled backups, such as 24h; default: no backups.")
    private @Nullable Duration backupEvery;

    @Option(
            names = "--backup-directory",
            paramLabel = "DIR",
            description = "An existing directory for scheduled backups, on storage that all members share.")
    private @Nullable Path backupDirectory;

    @Option(
            names = "--backup-keep",
            paramLabel = "N",
            description = "The number of scheduled backups to keep; default: 7.")
    private @Nullable Integer backupKeep;

    /** The options that decide how a member with an empty data directory creates or joins a cluster. */
    private static final class Origin {
        @Option(
                names = {"--peer-addr", "--join"},
                paramLabel = "HOST:PORT",
                split = "\\s*,\\s*",
                splitSynopsisLabel = ",",
                description = "Joins the cluster of these members, retrying for up to 30 seconds.")
        private @Nullable List<String> peers;

        @Option(
                names = {"--cluster-config", "--members"},
                paramLabel = "MEMBERS",
                description =
                        "Starts as one of the initial members: a list such as 1=a:7000,2=b:7000,3=c:7000, or a file"
                                + " like raftify's cluster_config.toml.")
        private @Nullable List<String> members;

        @Option(
                names = "--founders",
                paramLabel = "HOST:PORT",
                split = "\\s*,\\s*",
                splitSynopsisLabel = ",",
                description = "The initial members' addresses, identical on all members, as in a StatefulSet. A member"
                        + " with an empty data directory waits until it can join their cluster, or bootstraps one with"
                        + " them if all are empty.")
        private @Nullable List<String> founders;
    }

    @Option(
            names = {"--companions", "--bootstrap"},
            arity = "0..1",
            hidden = true)
    private @Nullable String removedCompanions;

    @Option(
            names = "--replaces",
            paramLabel = "ID",
            description = "With --join: replaces this permanently failed member.")
    private @Nullable Long replaces;

    @Option(names = "--learner", description = "With --join: joins as a learner, which does not vote.")
    private boolean learner;

    @Option(
            names = "--tls-file",
            paramLabel = "FILE",
            description = "Enables mutual TLS with the cluster's shared file, from `coracle tls init`.")
    private @Nullable Path tlsFile;

    @Option(
            names = "--remove-lost-after",
            paramLabel = "DURATION",
            converter = DurationConverter.WithUnit.class,
            description = "Permanently removes a member that has been unreachable for this long; default: never.")
    private @Nullable Duration removeLostAfter;

    @Option(
            names = "--rollback-window",
            paramLabel = "DURATION",
            converter = DurationConverter.WithUnit.class,
            description = "How long an upgraded cluster can roll back to the previous release; default: 7d.")
    private @Nullable Duration rollbackWindow;

    @Option(
            names = "--minimum-members",
            paramLabel = "N",
            description = "The number of live members that must remain after an automatic removal (3 by default).")
    private @Nullable Integer minimumMembers;

    /** A member's TLS certificate options. Their names match those of etcdctl and of Coracle's other commands. */
    private static final class Certificates {
        @Option(
                names = "--cert",
                paramLabel = "FILE",
                required = true,
                description =
                        "Enables TLS with this certificate (PEM, PKCS #12 or JKS), which is reloaded when it changes.")
        private Path certificate = Path.of("");

        @Option(
                names = "--key",
                paramLabel = "FILE",
                description = "The certificate's private key (default: in the file of --cert).")
        private @Nullable Path key;

        @Option(
                names = "--key-password-file",
                paramLabel = "FILE",
                description =
                        "A file with the password of the key or key store (default: the value of CORACLE_KEY_PASSWORD).")
        private @Nullable Path passwordFile;

        @Option(
                names = "--cacert",
                paramLabel = "FILE",
                required = true,
                description = "The CA certificates that signed the other members' certificates.")
        private Path authorities = Path.of("");

        TlsFiles read(Path trusted) throws IOException {
            TlsFiles.Builder files = TlsFiles.builder(trusted)
                    .certificate(certificate, key == null ? certificate : key)
                    .password(System.getenv().getOrDefault("CORACLE_KEY_PASSWORD", ""));
            return (passwordFile == null ? files : files.passwordFile(passwordFile)).read();
        }
    }

    @ArgGroup(exclusive = false)
    private @Nullable Certificates certificates;

    @Option(
            names = {"--cert-roles", "--certificate-roles"},
            description =
                    "With --cert: requires a role in each caller's certificate (member, client or administrator).")
    private boolean certificateRoles;

    @Option(
            names = "--insecure",
            description = "Allows ports beyond loopback without mutual TLS, and serves the whole web API there. Anyone"
                    + " who can reach such a port can read and change all data.")
    private boolean insecure;

    /**
     * Creates the options for a command. The command's name also determines the default data directory and the table in
     * the settings file.
     */
    protected MemberOptions(String command) {
        this.command = command;
    }

    /** Reads the files that the options name, and returns a function that applies the options to a member's builder. */
    public final Consumer<RaftBuilder<?, ?, ?>> settings(RaftifyConfig config) throws ConfigException, IOException {
        refuseUnsupported(config);
        config.warnings().forEach(ServerLoggers.MEMBER::warn);
        String listening =
                NetworkAddressParser.parse("--raft-address", raftAddress).toString();
        String advertised = advertisedAddress == null
                ? listening
                : NetworkAddressParser.parse("--advertise-address", advertisedAddress)
                        .toString();
        TlsFiles tls = certificateTrusting(null);
        Consumer<RaftBuilder<?, ?, ?>> chosen = chooseOrigin(advertised);
        return builder -> {
            builder.settingNames(this::typedName).raftAddress(listening);
            if (advertisedAddress != null) {
                builder.advertiseAddress(advertised);
            }
            if (tls != null) {
                builder.tls(tls);
            }
            configure(builder, config);
            chosen.accept(builder);
        };
    }

    private void configure(RaftBuilder<?, ?, ?> builder, RaftifyConfig config) {
        builder.dataDirectory(directory())
                .tickInterval(config.tickInterval())
                .electionTicks(config.electionTicks())
                .heartbeatTicks(config.heartbeatTicks())
                .snapshotInterval(config.snapshotInterval())
                .clusterName(clusterName == null ? config.clusterName() : clusterName)
                .requireData(requireData)
                .priority(priority)
                .learner(learner)
                .certificateRoles(certificateRoles)
                .insecure(insecure);
        if (requestTimeout != null) {
            builder.requestTimeout(requestTimeout);
        }
        if (snapshotEntries != null) {
            builder.snapshotEntries(snapshotEntries);
        }
        if (catchUpEntries != null) {
            builder.catchUpEntries(catchUpEntries);
        }
        if (segmentBytes != null) {
            builder.segmentBytes(segmentBytes);
        }
        if (backupEvery != null) {
            builder.backupEvery(backupEvery);
        }
        if (backupDirectory != null) {
            builder.backupDirectory(backupDirectory);
        }
        if (backupKeep != null) {
            builder.backupKeep(backupKeep);
        }
        skippedEntries.forEach(builder::skipEntry);
        if (ignoreCluster != null) {
            builder.ignoreCluster(ignoreCluster);
        }
        if (removeLostAfter != null) {
            builder.removeLostAfter(removeLostAfter, minimumMembers == null ? 3 : minimumMembers);
        } else if (minimumMembers != null) {
            throw new IllegalArgumentException(
                    "--minimum-members: " + minimumMembers + " must be given with --remove-lost-after");
        }
        if (rollbackWindow != null) {
            builder.rollbackWindow(rollbackWindow);
        }
        if (replaces != null) {
            builder.replaces(replaces);
        }
    }

    private void refuseUnsupported(RaftifyConfig config) throws ConfigException {
        String table = "[" + command + "]";
        if (certificates == null && tlsFile == null) {
            config.requireNone(Concern.SECURITY, "nothing would be encrypted: set cert, key and cacert in " + table);
        }
        if (dataDirectory == null) {
            config.requireNone(Concern.DATA, "the data would be in " + directory() + ": set data_dir in " + table);
        }
        if (origin == null && !requireData) {
            config.requireNone(
                    Concern.MEMBERSHIP,
                    "an empty member would bootstrap its own cluster: set join or members in " + table);
        }
    }

    /**
     * Returns TLS settings with this member's certificate, or null if the member has no certificate. The settings trust
     * the certificate authorities in the file {@code authorities}, or those configured for the member if that argument
     * is null.
     */
    protected final @Nullable TlsFiles certificateTrusting(@Nullable Path authorities) throws IOException {
        if (tlsFile == null) {
            return certificates == null
                    ? null
                    : certificates.read(authorities == null ? certificates.authorities : authorities);
        }
        if (certificates != null) {
            throw new IllegalArgumentException("--tls-file: cannot be combined with --cert; remove one of them");
        }
        try {
            return authorities == null ? TlsFiles.shared(tlsFile) : TlsFiles.of(tlsFile, tlsFile, authorities);
        } catch (IllegalArgumentException e) {
            String message = String.valueOf(e.getMessage()).replaceFirst("^tlsFile", "--tls-file");
            // An agent or a mount may still deliver the file, and supervisors do not restart after invalid arguments.
            if (e.getCause() instanceof IOException) {
                throw new IOException(message, e);
            }
            throw new IllegalArgumentException(message, e);
        }
    }

    protected final boolean usesCertificateRoles() {
        return certificateRoles;
    }

    public final boolean isInsecure() {
        return insecure;
    }

    public final @Nullable Duration requestTimeout() {
        return requestTimeout;
    }

    /** Returns the member's data directory. */
    public Path directory() {
        return dataDirectory == null
                ? defaultDirectory(NetworkAddressParser.parse("--raft-address", raftAddress))
                : dataDirectory;
    }

    /** Returns the name of the command-line option that corresponds to a framework setting, for error messages. */
    private String typedName(String setting) {
        return switch (setting) {
            case "raftAddress" -> "--raft-address";
            case "advertiseAddress" -> "--advertise-address";
            case "dataDirectory" -> "--data-dir";
            case "join" -> "--join";
            case "founders" -> "--founders";
            case "replaces" -> "--replaces";
            case "removeLostAfter" -> "--remove-lost-after";
            case "rollbackWindow" -> "--rollback-window";
            case "minimumMembers" -> "--minimum-members";
            case "learner" -> "--learner";
            case "members" -> "--members";
            case "dialect" -> "--dialect";
            case "snapshotEntries" -> "--snapshot-entries";
            case "catchUpEntries" -> "--catch-up-entries";
            case "segmentBytes" -> "--segment-bytes";
            case "backupEvery" -> "--backup-every";
            case "backupDirectory" -> "--backup-directory";
            case "backupKeep" -> "--backup-keep";
            case "maxEntryBytes" -> "--max-entry-bytes";
            case "requestTimeout" -> "--request-timeout";
            case "skipEntry" -> "--skip-entry";
            case "ignoreCluster" -> "--ignore-cluster";
            case "requireData" -> "--require-data";
            case "certificateRoles" -> "--cert-roles";
            case "insecure" -> "--insecure";
            case "tls" -> "--cert";
            case "tlsFile" -> "--tls-file";
            case "clusterName" ->
                configFile == null || clusterName != null ? "--cluster-name" : "cluster_id in " + configFile;
            default -> setting;
        };
    }

    private Consumer<RaftBuilder<?, ?, ?>> chooseOrigin(String advertised) throws ConfigException {
        if (removedCompanions != null) {
            throw new IllegalArgumentException("--companions: " + SettingsFile.COMPANIONS_REMOVED);
        } else if (origin == null) {
            return RaftBuilder::bootstrap;
        } else if (origin.peers != null) {
            String[] peers = addresses("--join", origin.peers);
            return builder -> builder.join(peers);
        } else if (origin.founders != null) {
            String[] founders = addresses("--founders", origin.founders);
            return builder -> builder.founders(founders);
        } else if (origin.members != null) {
            String listOrFile = String.join(",", origin.members);
            List<Member> members = InitialMembersParser.read("--members", listOrFile);
            if (members.stream().noneMatch(member -> member.address().equals(advertised))) {
                throw new IllegalArgumentException(
                        (advertisedAddress == null ? "--raft-address" : "--advertise-address")
                                + ": " + advertised + " is not a member of " + listOrFile + ", must be one of "
                                + members.stream().map(Member::address).collect(joining(", ")));
            }
            return builder -> builder.members(members);
        }
        return builder -> {};
    }

    private static String[] addresses(String option, List<String> typed) {
        if (typed.isEmpty()) {
            throw new IllegalArgumentException(option + ": has no address; give host:port, or leave the option out");
        }
        return typed.stream()
                .map(address ->
                        NetworkAddressParser.parse(option, address.strip()).toString())
                .toArray(String[]::new);
    }

    private Path defaultDirectory(HostPort raftHost) {
        if (raftHost.port() == 0) {
            throw new IllegalArgumentException(
                    "--data-dir: is missing, must be given if the port of --raft-address is 0");
        }
        // Avoid brackets and colons, which are special to shells and in some systems' file names.
        String name = raftHost.host().replace(':', '_') + "-" + raftHost.port();
        return Path.of(command + "-data", name);
    }
}
