package dev.coracle.commands;

import dev.coracle.Raft;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import picocli.CommandLine.IVersionProvider;

/** Supplies Coracle's release for {@code --version}, and the version from the manifest of its jar. */
final class ManifestVersionProvider implements IVersionProvider {
    @Override
    public String[] getVersion() {
        String version = Raft.class.getPackage().getImplementationVersion();
        return new String[] {
            "coracle " + (version == null ? "(not from a jar)" : version) + " (release " + CompatibilityVersion.RELEASE
                    + ")"
        };
    }
}
