package dev.coracle.lab.script;

import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.InvalidConfChangeException;
import dev.coracle.raft.confchange.Changer;
import dev.coracle.raft.tracker.Configuration;
import dev.coracle.raft.tracker.ProgressTracker;
import java.util.List;
import java.util.Set;

/**
 * The script language that tests configuration changes. Its commands are {@code simple}, {@code enter-joint} and
 * {@code leave-joint}, with the changes as input. Each command prints the configuration and each member's replication
 * progress. The log index advances by one per command, so a member's progress shows when the member was added.
 */
final class ConfChangeScript implements ScriptInterpreter {
    /**
     * The commands of this language. A script is recognized as a configuration change script by its use of these
     * commands.
     */
    static final Set<String> COMMANDS = Set.of("simple", "enter-joint", "leave-joint");

    private static final int MAX_INFLIGHT_MESSAGES = 10;

    private final ProgressTracker tracker = new ProgressTracker(MAX_INFLIGHT_MESSAGES, Long.MAX_VALUE);
    private Configuration configuration = Configuration.EMPTY;
    private long lastIndex;

    @Override
    public String run(ScriptDirective directive) {
        try {
            List<ConfChangeSingle> changes = ScriptArgumentParser.parseChanges(directive.input());
            Changer.Result result = change(directive, changes);
            configuration = result.configuration();
            tracker.apply(result.changes(), lastIndex);
            return configuration + "\n" + tracker.describe(configuration);
        } catch (CommandException e) {
            return e.text();
        } catch (InvalidConfChangeException e) {
            return String.valueOf(e.getMessage());
        } finally {
            // Advance the index after every command, even one that failed.
            lastIndex++;
        }
    }

    private Changer.Result change(ScriptDirective directive, List<ConfChangeSingle> changes)
            throws InvalidConfChangeException, CommandException {
        return switch (directive.command()) {
            case "simple" -> Changer.simple(configuration, changes);
            case "enter-joint" -> {
                boolean autoLeave =
                        !directive.arguments().isEmpty() && ScriptArgumentParser.truth(directive.value("autoleave"));
                yield Changer.enterJoint(configuration, autoLeave, changes);
            }
            case "leave-joint" -> {
                if (!changes.isEmpty()) {
                    throw new CommandException("this command takes no input");
                }
                yield Changer.leaveJoint(configuration);
            }
            default -> throw new CommandException("unknown command");
        };
    }
}
