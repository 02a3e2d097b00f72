package dev.coracle.commands;

import dev.coracle.Raft;
import picocli.CommandLine.IVersionProvider;

/** Supplies Coracle's version for {@code --version}, taken from the manifest of its jar. */
final class ManifestVersionProvider implements IVersionProvider {
    @Override
    public String[] getVersion() {
        String version = Raft.class.getPackage().getImplementationVersion();
        return new String[] {"coracle " + (version == null ? "(not from a jar)" : version)};
    }
}
