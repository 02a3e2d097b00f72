package dev.coracle.server;

import picocli.CommandLine.Option;

/** A picocli mixin with the option {@code --help}. */
final class HelpOption {
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("UnusedVariable") // Only picocli reads this field.
    private boolean help;
}
