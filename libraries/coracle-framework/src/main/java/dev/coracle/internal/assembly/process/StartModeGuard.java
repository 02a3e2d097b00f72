package dev.coracle.internal.assembly.process;

import dev.coracle.StartException;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberConfiguration.Mode;
import dev.coracle.internal.foundation.world.TcpNetworkFactory;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.transport.HostPort;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses the start modes with which a member on a network could bootstrap a second cluster after losing its directory,
 * as a member in memory does at every restart. On loopback, such a member waits to be contacted instead. Simulated
 * networks are exempt, and so are members in memory with port 0. The methods may block to resolve host names.
 */
record StartModeGuard(MemberConfiguration<?, ?, ?> settings, World world) {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** The time for a handshake, plus the longest backoff of a link to a loopback address, which is 250 ms. */
    private static final Duration WAIT = Duration.ofMillis(750);

    /** A link does not know that a host name is on loopback, and backs off for up to 2 s. */
    private static final Duration WAIT_WITH_NAME = Duration.ofMillis(2_500);

    /** The system property in which Coracle's own tests name the host whose ports no earlier cluster has used. */
    private static final String UNUSED_HOST = "coracle.test.unusedHost";

    /** Throws unless this member may bootstrap a cluster although it has no start mode. */
    void requireMayBootstrapAlone() throws StartException {
        String address = settings.ownAddress();
        if (!isGuarded(address)) {
            return;
        }
        String remedy = settings.dialect == Dialect.RAFT_RS
                ? settings.name("members") + " to the IDs and addresses of its initial members, such as 1=" + address
                : settings.name("founders") + " to the addresses of its initial members, such as " + address;
        boolean isEphemeral = keepsNothing();
        String problem = isEphemeral
                ? settings.name("inMemory") + ": every start begins without data"
                : settings.name("dataDirectory") + ": " + settings.dataDirectory + " holds no member";
        throw new StartException(
                StartException.Kind.CONTRADICTION,
                problem + ", and the settings do not say which cluster the member at " + address + " belongs to. For"
                        + " a new cluster, set " + remedy + " for this machine alone. To enter a running cluster, set "
                        + settings.name("join")
                        + (isEphemeral
                                ? ". For a test, use port 0 in " + settings.name("raftAddress")
                                : ". If the directory should have data, check its path and its volume"));
    }

    /**
     * Returns how long this member must listen at its first start before it may lead. In that time, running members of
     * an earlier cluster at its address would reach it.
     */
    Duration firstStartWait() {
        if (!(settings.mode instanceof Mode.Create) || !isRealNetwork()) {
            return Duration.ZERO;
        }
        HostPort listen = HostPort.parse(settings.raftAddress, "raftAddress");
        if (listen.port() == 0 || listen.host().equals(System.getProperty(UNUSED_HOST))) {
            return Duration.ZERO;
        }
        // Without an advertised address, the member advertises the IP address that it has bound.
        String advertised = settings.advertiseAddress;
        return advertised != null
                        && HostPort.parse(advertised, "advertiseAddress").isDnsName()
                ? WAIT_WITH_NAME
                : WAIT;
    }

    /** Returns the reason why this member refuses joins while it is alone in its cluster, or null if it accepts them. */
    @Nullable
    String joinRefusalWhileAlone(Dialect dialect) {
        List<String> listed = settings.seedAddresses();
        boolean byMembers = settings.mode instanceof Mode.Listed;
        boolean isLoneFounder = byMembers
                ? listed.size() == 1
                : settings.mode instanceof Mode.Founders && listed.equals(List.of(settings.ownAddress()));
        if (!isLoneFounder || dialect != Dialect.NATIVE || !isGuarded(listed.get(0))) {
            return null;
        }
        return "the member at " + listed.get(0) + " lists only itself in "
                + settings.name(byMembers ? "members" : "founders")
                + ", so it would bootstrap a second cluster if it lost its directory. Restart it with the addresses of"
                + " all members in " + settings.name("founders") + ", and then start this member again";
    }

    /** Logs the IP address of a listen address that is a name. Some systems map their own name to 127.0.1.1. */
    void logResolvedAddress() {
        HostPort listen = HostPort.parse(settings.raftAddress, "raftAddress");
        if (!isRealNetwork() || !listen.isDnsName()) {
            return;
        }
        var ip = new InetSocketAddress(listen.host(), 0).getAddress();
        if (ip != null && ip.isLoopbackAddress()) {
            LOG.warn(
                    "{}: {} resolves to the loopback address {}, which other machines cannot reach. If they should,"
                            + " listen on the machine's IP address or on 0.0.0.0, and set {} to the name",
                    settings.name("raftAddress"),
                    listen,
                    ip.getHostAddress(),
                    settings.name("advertiseAddress"));
        } else if (ip != null) {
            LOG.info("{}: {} resolves to {}", settings.name("raftAddress"), listen, ip.getHostAddress());
        }
    }

    private boolean isGuarded(String advertisedAddress) {
        if (!isRealNetwork()) {
            return false;
        }
        HostPort advertised = HostPort.parse(advertisedAddress, "advertiseAddress");
        HostPort listen = HostPort.parse(settings.raftAddress, "raftAddress");
        if (keepsNothing() && listen.port() == 0) {
            return false;
        }
        if (listen.isLoopback()) {
            // A proxy may forward the advertised address to this port, unless the system chooses the port.
            return listen.port() != 0 && !advertised.isLoopback();
        }
        // A name that resolves to loopback here may resolve to this machine's real address elsewhere.
        return advertised.isDnsName() || !advertised.isLoopback();
    }

    private boolean keepsNothing() {
        return settings.inMemory || settings.hasTemporaryDirectory;
    }

    private boolean isRealNetwork() {
        return world.networks() instanceof TcpNetworkFactory;
    }
}
