package dev.coracle.examples.memstore;

import static java.util.stream.Collectors.joining;

import dev.coracle.CommandRefusedException;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.TlsFiles;
import dev.coracle.codec.Dialect;
import dev.coracle.commands.DurationConverter;
import dev.coracle.examples.DirectoryConverter;
import dev.coracle.examples.memstore.MemstoreConfig.Concern;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code memstore} that are about its member, and the member that they make. */
final class MemberOptions {
    private static final Logger LOGGER = LoggerFactory.getLogger(Memstore.class);

    @Option(
            names = "--raft-addr",
            required = true,
            paramLabel = "HOST:PORT",
            description = "Where this member listens for the other ones.")
    private String raftAddress;

    @Option(
            names = "--advertise-addr",
            paramLabel = "HOST:PORT",
            description = "Where the other members reach this one, if that is not --raft-addr.")
    private @Nullable String advertisedAddress;

    @ArgGroup
    private @Nullable Origin origin;

    @Option(
            names = "--data-dir",
            converter = DirectoryConverter.class,
            paramLabel = "DIR",
            description =
                    "Where everything is kept, never wiped; default: memstore-data/HOST-PORT, those of --raft-addr.")
    private @Nullable Path dataDirectory;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "A file in TOML. Its table [memstore] has options of this command; outside of it stand settings as"
                            + " in raftify's common_raftnode_config.toml, the same for all members: tick_interval, election_tick,"
                            + " heartbeat_tick, snapshot_interval, cluster_id.")
    private @Nullable Path configFile;

    @Option(
            names = "--snapshot-entries",
            paramLabel = "N",
            description = "After how many entries a snapshot is taken; default: 50000.")
    private @Nullable Long snapshotEntries;

    @Option(
            names = "--catch-up-entries",
            paramLabel = "N",
            description = "How many entries before a snapshot are kept for members that are behind; default: 5000.")
    private @Nullable Integer catchUpEntries;

    @Option(
            names = "--older-members",
            description =
                    "Others may run a version before client sessions, or this one may go back to it: snapshots are"
                            + " written as such versions read them. No released version needs this.")
    private boolean olderMembers;

    @Option(
            names = "--cluster-name",
            paramLabel = "NAME",
            description = "The same for all members: those of another cluster are refused; default: default.")
    private @Nullable String clusterName;

    @Option(
            names = "--require-data",
            description =
                    "Does not start with an empty data folder, so that a volume which was not mounted is noticed.")
    private boolean requireData;

    @Option(
            names = "--ignore-cluster",
            paramLabel = "ID",
            description = "Releases a founder that stopped because another cluster called it; the error names the id.")
    private @Nullable String ignoreCluster;

    @Option(
            names = "--skip-entry",
            paramLabel = "CLUSTER:INDEX",
            split = ",",
            description =
                    "Skips a command that stops every member; the error names the value. The same for all members.")
    private List<String> skippedEntries = List.of();

    @Option(
            names = "--priority",
            paramLabel = "N",
            description = "How much this member is to lead, compared with the others; default: 0.")
    private long priority;

    @Option(
            names = "--request-timeout",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "How long a request may take; default: 5s.")
    private @Nullable Duration requestTimeout;

    @Option(
            names = "--max-entry-bytes",
            paramLabel = "N",
            defaultValue = "1048576",
            description = "How long a value may be, about; the same for all members; default: ${DEFAULT-VALUE}.")
    private int maxEntryBytes;

    @Option(
            names = "--max-state-bytes",
            paramLabel = "N",
            description = "How much memory the entries may take before values are refused; default: 2/5 of the heap.")
    private @Nullable Long maxStateBytes;

    @Option(
            names = "--segment-bytes",
            paramLabel = "N",
            description = "The size of the log's files; default: 64000000.")
    private @Nullable Integer segmentBytes;

    @Option(
            names = "--dialect",
            paramLabel = "native|raft-rs",
            converter = Dialects.class,
            completionCandidates = DialectNames.class,
            description = "Whose protocol a new cluster speaks: our own, or raftify's, so that nodes of the Rust"
                    + " framework can be members too; default: native. With --peer-addr it is that cluster's.")
    private @Nullable Dialect dialect;

    /** How an empty folder becomes a member. */
    private static final class Origin {
        @Option(
                names = "--peer-addr",
                paramLabel = "HOST:PORT",
                description = "Joins the cluster of this member; asks it for 30 seconds at most.")
        private @Nullable String peerAddress;

        @Option(
                names = "--cluster-config",
                paramLabel = "FILE",
                description = "Starts as one of the members in a file as raftify's cluster_config.toml.")
        private @Nullable Path clusterFile;

        @Option(
                names = "--companions",
                paramLabel = "HOST:PORT",
                split = ",",
                description =
                        "Where other members are, or will be: an empty folder joins their cluster if there is one,"
                                + " and makes a new one otherwise. For the first member, so that it can always be started in the"
                                + " same way.")
        private @Nullable List<String> companions;
    }

    @Option(
            names = "--replaces",
            paramLabel = "ID",
            description = "With --peer-addr: takes the place of a member that does not come back.")
    private @Nullable Long replaces;

    @Option(names = "--learner", description = "With --peer-addr: joins as a member that never votes.")
    private boolean learner;

    /** The certificates of a member; their options are those of etcdctl, and of the other commands here. */
    private static final class Certificates {
        @Option(
                names = "--cert",
                paramLabel = "FILE",
                required = true,
                description =
                        "Encrypts everything between members, with this certificate (PEM, PKCS #12 or JKS); read again when it changes.")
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
                        "Holds the password of the key or key store (default: the value of CORACLE_KEY_PASSWORD).")
        private @Nullable Path passwordFile;

        @Option(
                names = "--cacert",
                paramLabel = "FILE",
                required = true,
                description = "The certificates of which one must have signed those of the other members.")
        private Path authorities = Path.of("");

        TlsFiles read() throws IOException {
            TlsFiles.Builder files = TlsFiles.builder(authorities)
                    .certificate(certificate, key == null ? certificate : key)
                    .password(System.getenv().getOrDefault("CORACLE_KEY_PASSWORD", ""));
            return (passwordFile == null ? files : files.passwordFile(passwordFile)).read();
        }
    }

    @ArgGroup(exclusive = false)
    private @Nullable Certificates certificates;

    @Option(
            names = "--cert-roles",
            description =
                    "With --cert: others may do what their certificates say, as members, clients or administrators.")
    private boolean certificateRoles;

    /** The dialects that the framework runs, by the names that people write. */
    private static final class DialectNames extends ArrayList<String> {
        private static final long serialVersionUID = 1L;

        DialectNames() {
            super(List.of("native", "raft-rs"));
        }
    }

    private static final class Dialects implements ITypeConverter<Dialect> {
        @Override
        public Dialect convert(String text) {
            return switch (text) {
                case "native" -> Dialect.NATIVE;
                case "raft-rs" -> Dialect.RAFT_RS;
                default -> throw new TypeConversionException('"' + text + "\" must be native or raft-rs");
            };
        }
    }

    /** A member with these options, around its state machine. */
    RaftBuilder<MapCommand, Boolean, HashStore> builder(HashStore store, MemstoreConfig config)
            throws ConfigException, IOException {
        refuseUnsupported(config);
        config.warnings().forEach(LOGGER::warn);
        HostPort raftHost = HostPort.parse("--raft-addr", raftAddress);
        RaftBuilder<MapCommand, Boolean, HashStore> builder = Raft.builder(store, MapCommand.CODEC, MapCommand.RESULT)
                .settingNames(this::typedName)
                .raftAddress(raftHost.toString())
                .dataDirectory(directory())
                .tickInterval(config.tickInterval())
                .electionTicks(config.electionTicks())
                .heartbeatTicks(config.heartbeatTicks())
                .snapshotInterval(config.snapshotInterval())
                .clusterName(clusterName == null ? config.clusterName() : clusterName)
                .olderMembers(olderMembers)
                // Deletions and conditions came with level 2.
                .commandLevel(command -> command instanceof Change ? 2 : 0)
                .requireData(requireData)
                .priority(priority)
                .maxEntryBytes(maxEntryBytes)
                .learner(learner)
                .certificateRoles(certificateRoles)
                .formatter(Object::toString)
                .snapshotFormatter(map -> map.pin().size() + " values");
        builder.commandCheck(command -> check(command, store));
        if (certificates != null) {
            builder.tls(certificates.read());
        }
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
        if (dialect != null) {
            builder.dialect(dialect);
        }
        String advertised = raftHost.toString();
        if (advertisedAddress != null) {
            advertised = HostPort.parse("--advertise-addr", advertisedAddress).toString();
            builder.advertiseAddress(advertised);
        }
        skippedEntries.forEach(builder::skipEntry);
        if (ignoreCluster != null) {
            builder.ignoreCluster(ignoreCluster);
        }
        if (replaces != null) {
            builder.replaces(replaces);
        }
        chooseOrigin(builder, advertised);
        return builder;
    }

    private void refuseUnsupported(MemstoreConfig config) throws ConfigException {
        if (certificates == null) {
            config.requireNone(Concern.SECURITY, "nothing would be encrypted: set cert, key and cacert in [memstore]");
        }
        if (dataDirectory == null) {
            config.requireNone(Concern.DATA, "the data would be in " + directory() + ": set data_dir in [memstore]");
        }
        if (origin == null && !requireData) {
            config.requireNone(
                    Concern.MEMBERSHIP,
                    "an empty member would begin its own cluster: set peer_addr or cluster_config in [memstore]");
        }
    }

    private void check(MapCommand command, HashStore store) {
        if (olderMembers && command instanceof Change) {
            throw new CommandRefusedException(
                    "members of an older version know no deletions and conditions: restart this"
                            + " one without --older-members when all are upgraded");
        }
        // Before the heap is full: while a member restores a snapshot, it has the state twice.
        long most = maxStateBytes == null ? Runtime.getRuntime().maxMemory() / 5 * 2 : maxStateBytes;
        long used = store.pin().heapBytes();
        if (command.value() != null && used >= most) {
            throw new CommandRefusedException("the state takes " + used + " bytes of memory, at most " + most
                    + " are allowed: delete entries, or raise --max-state-bytes and the heap");
        }
    }

    /** How large a command may be. */
    int maxEntryBytes() {
        return maxEntryBytes;
    }

    /** Where the member keeps everything. */
    Path directory() {
        return dataDirectory == null ? defaultDirectory(HostPort.parse("--raft-addr", raftAddress)) : dataDirectory;
    }

    /** What the operator typed to give the framework a setting. */
    private String typedName(String setting) {
        return switch (setting) {
            case "raftAddress" -> "--raft-addr";
            case "advertiseAddress" -> "--advertise-addr";
            case "dataDirectory" -> "--data-dir";
            case "join" -> "--peer-addr";
            case "bootstrap" -> "--companions";
            case "replaces" -> "--replaces";
            case "learner" -> "--learner";
            case "members" -> "--cluster-config";
            case "dialect" -> "--dialect";
            case "snapshotEntries" -> "--snapshot-entries";
            case "catchUpEntries" -> "--catch-up-entries";
            case "segmentBytes" -> "--segment-bytes";
            case "maxEntryBytes" -> "--max-entry-bytes";
            case "requestTimeout" -> "--request-timeout";
            case "skipEntry" -> "--skip-entry";
            case "ignoreCluster" -> "--ignore-cluster";
            case "requireData" -> "--require-data";
            case "certificateRoles" -> "--cert-roles";
            case "tls" -> "--cert";
            case "clusterName" ->
                configFile == null || clusterName != null ? "--cluster-name" : "cluster_id in " + configFile;
            default -> setting;
        };
    }

    private void chooseOrigin(RaftBuilder<MapCommand, Boolean, HashStore> builder, String advertised)
            throws ConfigException {
        if (origin == null) {
            builder.bootstrap();
        } else if (origin.peerAddress != null) {
            builder.join(HostPort.parse("--peer-addr", origin.peerAddress).toString());
        } else if (origin.companions != null) {
            if (origin.companions.isEmpty()) {
                throw new IllegalArgumentException(
                        "--companions: has no address; give host:port, or leave the option out");
            }
            builder.bootstrap(origin.companions.stream()
                    .map(companion ->
                            HostPort.parse("--companions", companion.strip()).toString())
                    .toArray(String[]::new));
        } else if (origin.clusterFile != null) {
            List<Member> members = ClusterFile.read(origin.clusterFile);
            if (members.stream().noneMatch(member -> member.address().equals(advertised))) {
                throw new IllegalArgumentException(
                        (advertisedAddress == null ? "--raft-addr" : "--advertise-addr") + ": " + advertised
                                + " is no member of " + origin.clusterFile + ", must be one of "
                                + members.stream().map(Member::address).collect(joining(", ")));
            }
            builder.members(members);
        }
    }

    private Path defaultDirectory(HostPort raftHost) {
        if (raftHost.port() == 0) {
            throw new IllegalArgumentException(
                    "--data-dir: is missing, must be given where --raft-addr leaves the port to the system");
        }
        // Brackets and colons mean something to shells, and to other systems' file names.
        String name = raftHost.host().replace(':', '_') + "-" + raftHost.port();
        return Path.of("memstore-data", name);
    }
}
