package dev.coracle.internal.assembly.process;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.DuplicateClusterDetector;
import dev.coracle.internal.management.identity.RemovedMemberStartupCheck.Answer;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.version.DataDirectoryDowngradeGuard;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.node.StorageException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the data directory at startup. An existing directory is checked against the settings, and an empty one is
 * initialized by {@link NewMemberInitializer}.
 */
final class DataDirectoryInitializer {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final MemberConfiguration<?, ?, ?> settings;
    private final DataDirectory directory;
    private final SeedAddressClient seeds;
    private final NewMemberInitializer newMember;
    private Answer answer = Answer.MEMBER;

    DataDirectoryInitializer(
            MemberConfiguration<?, ?, ?> settings,
            World world,
            World.Worker worker,
            DataDirectory directory,
            CompletableFuture<StopReason> stopped) {
        this.settings = settings;
        this.directory = directory;
        seeds = new SeedAddressClient(settings, world, worker, stopped);
        newMember = new NewMemberInitializer(settings, world, worker, directory, seeds, stopped);
    }

    /** Returns the file that identifies this member and its cluster, creating it first if the member is new. */
    ClusterIdentityFile prepare(long deadlineNanos) throws StartException, StorageException {
        ClusterIdentityFile found = directory.file();
        if (found != null) {
            DialectSupportGuard.require(found.dialect(), "the cluster in " + directory.path());
        }
        if (found != null && wasRemoved(found)) {
            found = directory.change(file -> file.withState(ClusterIdentityFile.State.LEFT));
        }
        if (found != null && found.state() == ClusterIdentityFile.State.LEFT) {
            if (!settings.mayRejoin() || (settings.requireData && settings.removeLostAfter != null)) {
                String remedy = settings.mayRejoin()
                        ? "once without " + settings.name("requireData")
                        : "with " + settings.name("join");
                throw new StartException(
                        StartException.Kind.LEFT,
                        settings.name("dataDirectory") + ": " + directory.path() + " holds "
                                + MemberIds.nameOf(found.id())
                                + ", which left the cluster or was removed from it. To rejoin, start it "
                                + remedy
                                + ": it becomes a new member then, and the old data is set aside");
            }
            LOG.info("{} was removed from its cluster, and joins it again with a new id", MemberIds.nameOf(found.id()));
            directory.setAside(found.id());
            found = null;
        }
        directory.lockParts(settings.hasWorkingDirectory());
        if (found != null) {
            requireNoContradiction(found);
            DataDirectoryDowngradeGuard.requireAtStart(settings, directory);
            DuplicateClusterDetector.requireReleased(settings, directory);
            requireSameCluster(found);
            directory.setPromisedIncarnation(0);
            return found;
        }
        if (directory.isRestoring()) {
            throw contradiction(settings.name("dataDirectory") + ": a restore into " + directory.path()
                    + " did not finish. Run it again, or give the member an empty directory");
        }
        if (settings.requireData) {
            throw new StartException(
                    StartException.Kind.NO_DATA,
                    settings.name("dataDirectory") + ": " + directory.path() + " holds no member, and "
                            + settings.name("requireData")
                            + " is set. Is the volume mounted? Unset it for the first start of a new member");
        }
        if (directory.holdsAnyLog()) {
            throw new StorageException(
                    "there is a log in " + directory.path() + " and no file " + ClusterIdentityFile.NAME
                            + " that identifies its owner. Put that file back if it was moved; otherwise give the member an empty"
                            + " directory");
        }
        if (directory.holdsSnapshot() && !(settings.mode instanceof MemberConfiguration.Mode.Join)) {
            // Refuse to start, because a new cluster would delete the snapshot, which may be the last copy of the
            // state.
            throw new StorageException("there is a snapshot in " + directory.snapshots() + " and no file "
                    + ClusterIdentityFile.NAME
                    + " that identifies its owner. Put the rest of the directory back if it was"
                    + " moved; otherwise move the snapshot elsewhere");
        }
        ClusterIdentityFile file = newMember.create(deadlineNanos);
        directory.setFounder(
                file.dialect() == Dialect.NATIVE && (file.firstMembers().size() == 1 || file.knowsAllFounders()));
        directory.setClusterFile(file);
        directory.setPromisedIncarnation(0);
        return file;
    }

    /**
     * Asks the other members whether this member has been removed from the cluster. If so, it will rejoin as a new
     * member. Returns false without asking, unless the member has {@code founders}, or both {@code join} and
     * {@code removeLostAfter}.
     */
    private boolean wasRemoved(ClusterIdentityFile found) throws StartException {
        boolean asks = settings.mode instanceof MemberConfiguration.Mode.Founders
                || (settings.mayRejoin() && settings.removeLostAfter != null);
        if (!asks || found.state() == ClusterIdentityFile.State.LEFT) {
            return false;
        }
        requireNoContradiction(found);
        answer = seeds.askIfRemoved(found);
        return answer == Answer.REMOVED;
    }

    /** Returns whether too few members responded to {@link #prepare} to rule out that this member was removed. */
    boolean mayBeRemoved() {
        return answer == Answer.UNKNOWN;
    }

    private void requireNoContradiction(ClusterIdentityFile found) throws StartException {
        String conflict = null;
        if (!ApplicationKindCompatibility.mayShareCluster(settings.kind, found.kind())) {
            conflict = settings.name("dataDirectory") + ": the cluster there runs "
                    + ApplicationKindCompatibility.describe(found.kind())
                    + ", but this member runs " + ApplicationKindCompatibility.describe(settings.kind)
                    + (settings.isHost() ? ", which cannot continue the data of a single member" : "");
        } else if (settings.dialect != null && settings.dialect != found.dialect()) {
            conflict = settings.name("dialect") + ": " + ClusterIdentityFile.dialectText(settings.dialect)
                    + " is not the dialect of the cluster there, " + ClusterIdentityFile.dialectText(found.dialect());
        } else if (!found.clusterName().equals(settings.clusterName)) {
            conflict = settings.name("clusterName") + ": \"" + settings.clusterName
                    + "\" is not the name of the cluster there, \"" + found.clusterName() + "\"";
        } else if (settings.id != 0 && settings.id != found.id()) {
            conflict = settings.name("id") + ": " + Long.toUnsignedString(settings.id)
                    + " is not the id of the member there, " + Long.toUnsignedString(found.id());
        } else if (settings.mode instanceof MemberConfiguration.Mode.Listed listed
                && found.firstMembers().size() > 1) {
            Member me = newMember.self(listed.members());
            if (me.id() != found.id()) {
                conflict = settings.name("members") + ": the list says that this is " + MemberIds.nameOf(me.id())
                        + ", but the directory belongs to " + MemberIds.nameOf(found.id());
            }
        }
        if (conflict != null) {
            throw contradiction(conflict + ". The data directory " + directory.path()
                    + " takes precedence; correct the setting, or give the new member a directory of its own");
        }
    }

    /**
     * Refuses to start a single-member cluster if a different cluster responds at the configured addresses. This
     * detects a member that lost its data directory and then bootstrapped a second cluster by mistake, because it could
     * not reach the original one.
     */
    private void requireSameCluster(ClusterIdentityFile found) throws StartException {
        boolean alone = found.peers().keySet().stream().allMatch(member -> member == found.id());
        if (!settings.mayRejoin() || found.dialect() != Dialect.NATIVE || !alone) {
            return;
        }
        Map<String, byte[]> replies = seeds.identifyAll();
        replies.values().removeIf(reply -> belongsTo(settings.ignoreCluster, reply));
        if (!replies.isEmpty() && replies.values().stream().noneMatch(reply -> belongsTo(found.clusterId(), reply))) {
            String setting = settings.mode instanceof MemberConfiguration.Mode.Join ? "join" : "founders";
            throw contradiction(settings.name(setting) + ": " + String.join(", ", replies.keySet())
                    + " belongs to another cluster than " + MemberIds.nameOf(found.id()) + " in " + directory.path()
                    + ", which is the only member of its cluster. To join that other cluster, start with an empty"
                    + " directory; to keep this one, do not name the address");
        }
    }

    private static boolean belongsTo(long clusterId, byte[] identity) {
        try {
            return MemberRpcs.IDENTIFY.response().decode(identity).clusterId() == clusterId;
        } catch (ByteReader.MalformedException e) {
            return false;
        }
    }

    private static StartException contradiction(String text) {
        return new StartException(StartException.Kind.CONTRADICTION, text);
    }
}
