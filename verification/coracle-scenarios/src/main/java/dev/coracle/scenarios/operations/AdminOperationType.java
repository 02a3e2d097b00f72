package dev.coracle.scenarios.operations;

import java.util.List;

/** The documented administrative operations on a cluster of hosts. */
public enum AdminOperationType {
    CREATE("create"),
    DELETE("delete"),
    MOVE("move", "cancel-move"),
    PAUSE_MOVES("pause-moves", "resume-moves"),
    TRANSFER("transfer"),
    BALANCE("balance"),
    SNAPSHOT("snapshot"),
    DRAIN("drain", "demote", "promote"),
    REMOVE_HOST("remove"),
    REPLACE_LOST_HOST("remove"),
    RESTART_REPLICA("restart"),
    REPAIR("repair"),
    RECOVER("recover-group"),
    DEPLOY,
    REQUIRE("require"),
    DEPLOY_MISTAKE,
    SKIP_ENTRY,
    BACKUP("backup"),
    RESTORE_GROUP("restore-groups"),
    RESTORE_COPY("restore-groups"),
    RESTORE_ALL("restore-groups"),
    RESTORE_INTO_EMPTY_HOSTS("restore-groups"),
    RESTORE_CLUSTER("restore"),
    RESTORE_STOPPED_HOSTS("backup", "restore"),
    RELEASE("effects --release"),
    ACCEPT_GAPS("effects --accept-gaps"),
    ACCEPT_EACH_GAP("effects --accept-gap"),
    LIST_TIMERS("effects --timers"),
    DROP_EVENTS("effects --drop");

    private final String commands;

    AdminOperationType(String... commands) {
        this.commands = String.join("\n", commands);
    }

    /** Returns the names of the {@code cluster} subcommands that this operation simulates. */
    public List<String> commands() {
        return commands.lines().toList();
    }
}
