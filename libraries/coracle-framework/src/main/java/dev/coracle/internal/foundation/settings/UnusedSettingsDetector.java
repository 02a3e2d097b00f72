package dev.coracle.internal.foundation.settings;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Finds builder settings that have no effect. Such settings cause only a warning, because an error would break existing
 * programs that set them.
 */
public final class UnusedSettingsDetector {
    private final MemberConfiguration<?, ?, ?> host;
    private volatile boolean hasEffects;
    private volatile boolean hasReplicas;
    private volatile boolean takesKeepKeys;

    public UnusedSettingsDetector(MemberConfiguration<?, ?, ?> host) {
        this.host = host;
    }

    /**
     * Records which of the host's settings the given replica makes use of, so that the unused ones can be reported
     * later. Returns its argument.
     */
    public MemberConfiguration<?, ?, ?> note(MemberConfiguration<?, ?, ?> replica) {
        if (replica.hasEffects()) {
            hasEffects = true;
        }
        if (replica.replicas > 0) {
            hasReplicas = true;
        }
        if (replica.keepKeys.equals(host.keepKeys) && !replica.isStore()) {
            takesKeepKeys = true;
        }
        return replica;
    }

    /**
     * Returns a warning for each of the host's settings that has no effect. The result is reliable only after the host
     * has started its replicas.
     */
    public List<String> ofHost() {
        List<String> found = new ArrayList<>(ofMember(host));
        if (!host.publishers.isEmpty() && !hasEffects) {
            found.add(warning(host, "publisher", "no type has a state machine that implements ActiveStateMachine"));
        }
        if (!host.leaderZone.isEmpty() && !hasReplicas) {
            found.add(warning(host, "leaderZone", "no type has a number of replicas"));
        }
        if (host.keepKeysGiven && !takesKeepKeys) {
            found.add(warning(
                    host,
                    "keepKeys",
                    "it applies only to the application's types without a keepKeys of their own, and there is none"));
        }
        return found;
    }

    /** Returns a warning for each setting of a member that has no effect. */
    public static List<String> ofMember(MemberConfiguration<?, ?, ?> member) {
        List<String> found = new ArrayList<>();
        if (member.backupEvery.isZero() && (member.backupDirectory != null || member.backupTarget != null)) {
            found.add(warning(
                    member,
                    member.backupDirectory == null ? "backupTarget" : "backupDirectory",
                    member.name("backupEvery") + " is not set"));
        }
        if (member.id != 0 && member.mode instanceof MemberConfiguration.Mode.Join) {
            found.add(warning(member, "id", "with " + member.name("join") + ", the cluster assigns the id"));
        }
        if (member.isStore() && member.keepKeysGiven) {
            found.add(warning(member, "keepKeys", "a store's commands have no idempotency keys"));
        }
        if (member.isStore() && member.maxEffectBytes != 0) {
            found.add(warning(member, "maxEffectBytes", "a store's commands have no effects"));
        }
        if (member.isStore()) {
            found.addAll(member.storeOverrides.warnings());
        }
        return found;
    }

    private static String warning(MemberConfiguration<?, ?, ?> settings, String setting, String reason) {
        return settings.name(setting) + " has no effect: " + reason;
    }

    public static void log(List<String> warnings) {
        warnings.forEach(LoggerFactory.getLogger(FrameworkLogging.NAME)::warn);
    }
}
