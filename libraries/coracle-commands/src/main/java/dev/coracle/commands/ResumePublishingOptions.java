package dev.coracle.commands;

import dev.coracle.StoreRevisions;
import picocli.CommandLine.Option;

/**
 * The options shared by the {@code restore}, {@code restore-groups} and {@code recover} commands. They control whether
 * events and tasks resume immediately, and at which revision number a key-value store continues.
 */
final class ResumePublishingOptions {
    @Option(
            names = "--publish",
            description =
                    "Publishes events and runs tasks immediately. Otherwise they wait for `cluster effects --release`.")
    private boolean publish;

    @Option(
            names = "--small-revisions",
            description = "Keeps a store's revisions below 10^14, for clients in Lua. Fencing tokens decrease if the"
                    + " store has ever run after a restore or recovery without this option.")
    private boolean small;

    boolean publishes() {
        return publish;
    }

    StoreRevisions revisions() {
        return small ? StoreRevisions.SMALL : StoreRevisions.LARGE;
    }
}
