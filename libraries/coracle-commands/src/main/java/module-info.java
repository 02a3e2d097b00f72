/**
 * Provides picocli commands for operating clusters and inspecting logs, which any application can add to its command
 * line.
 */
@SuppressWarnings("module") // The command line is compiled later.
module dev.coracle.commands {
    requires transitive dev.coracle;
    requires transitive info.picocli;
    requires dev.coracle.wal;
    requires com.fasterxml.jackson.databind;
    requires static transitive org.jspecify;

    exports dev.coracle.commands;
    exports dev.coracle.commands.internal to
            dev.coracle.cli,
            dev.coracle.examples,
            dev.coracle.server;

    opens dev.coracle.commands to
            info.picocli;
    opens dev.coracle.commands.internal to
            info.picocli;
}
