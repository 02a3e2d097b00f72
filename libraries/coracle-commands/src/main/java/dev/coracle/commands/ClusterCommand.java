package dev.coracle.commands;

import dev.coracle.commands.internal.GroupedCommandList;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The picocli command {@code cluster}, with which operators inspect, change, back up and restore a cluster. It works
 * with any application's state machine.
 */
@Command(
        name = "cluster",
        description = "Administers a cluster.",
        mixinStandardHelpOptions = true,
        versionProvider = ManifestVersionProvider.class,
        subcommands = {
            MembershipCommands.Status.class,
            MembershipCommands.Watch.class,
            MembershipCommands.Members.class,
            GroupAdminCommands.Groups.class,
            GroupAdminCommands.Balance.class,
            GroupAdminCommands.Restart.class,
            ReplicaPlacementCommands.Show.class,
            ReplicaPlacementCommands.Move.class,
            ReplicaPlacementCommands.Cancel.class,
            ReplicaPlacementCommands.Drain.class,
            ReplicaPlacementCommands.Pause.class,
            ReplicaPlacementCommands.Resume.class,
            GroupLifecycleCommands.Create.class,
            GroupLifecycleCommands.Delete.class,
            GroupLifecycleCommands.Repair.class,
            RecoverGroupCommand.class,
            GroupLifecycleCommands.Restore.class,
            CanStopCommand.class,
            MembershipCommands.Add.class,
            MembershipCommands.Replace.class,
            MembershipCommands.Remove.class,
            MembershipCommands.Promote.class,
            MembershipCommands.Demote.class,
            MembershipCommands.Transfer.class,
            MembershipCommands.Snapshot.class,
            VerifyCommand.class,
            CheckBackupCommand.class,
            EffectsCommand.class,
            RequireVersionCommand.class,
            BackupCommand.class,
            RecoverCommand.class,
            RestoreCommand.class
        },
        synopsisSubcommandLabel = "COMMAND")
public final class ClusterCommand implements Runnable {

    private CommandSpec spec = CommandSpec.create();

    /** Creates the command with all its subcommands. */
    public ClusterCommand() {}

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }

    /** Receives the model from picocli, and groups the subcommands in its help. */
    @Spec
    void setSpec(CommandSpec command) {
        spec = new GroupedCommandList()
                .group("Monitoring", "status", "watch", "members", "groups", "effects", "verify")
                .group("Maintenance and upgrades", "can-stop", "transfer", "snapshot", "require")
                .group("Membership", "add", "replace", "remove", "promote", "demote")
                .group(
                        "Backup and recovery",
                        "backup",
                        "check-backup",
                        "restore",
                        "restore-groups",
                        "recover",
                        "recover-group")
                .group("Groups on hosts", "create", "delete", "restart", "repair")
                .group(
                        "Replica placement on hosts",
                        "placement",
                        "balance",
                        "drain",
                        "move",
                        "cancel-move",
                        "pause-moves",
                        "resume-moves")
                .applyTo(command);
    }
}
