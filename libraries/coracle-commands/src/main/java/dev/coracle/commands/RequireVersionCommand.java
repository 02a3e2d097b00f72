package dev.coracle.commands;

import dev.coracle.ClusterClient;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code cluster require} command, which finalizes an upgrade by raising the minimum data format version (format
 * level) or application version that all members must support.
 */
@Command(
        name = "require",
        footer = "%nExample:%n  ${COMMAND-FULL-NAME} --application-version 2 --at 10.0.0.1:7000",
        description = "Finalizes an upgrade. Older versions can then no longer start.",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:the cluster requires the version",
            "1:a member is older, or does not respond",
            "2:invalid arguments"
        })
final class RequireVersionCommand extends MembershipCommands.Operation {
    @Option(names = "--level", paramLabel = "N", description = "The Coracle format level to require.")
    private int level;

    @Option(names = "--application-version", paramLabel = "N", description = "The application version to require.")
    private int application;

    @Override
    int run(ClusterClient client, PrintWriter out) {
        if (level == 0 && application == 0) {
            throw new IllegalArgumentException(
                    "--level or --application-version: give at least one; `cluster status` shows what the members run");
        }
        ClusterConnectionOptions.await(client.require(level, application));
        if (level > 0) {
            out.println("the cluster requires level " + level + " or later");
        }
        if (application > 0) {
            out.println("the cluster requires application version " + application + " or later");
        }
        return 0;
    }
}
