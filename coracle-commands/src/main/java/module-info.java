/**
 * Provides picocli commands for operating clusters and inspecting logs, which any application can add to its command
 * line.
 */
module dev.coracle.commands {
    requires transitive dev.coracle;
    requires transitive info.picocli;
    requires dev.coracle.wal;
    requires com.fasterxml.jackson.databind;
    requires static transitive org.jspecify;

    exports dev.coracle.commands;

    opens dev.coracle.commands to
            info.picocli;
}
