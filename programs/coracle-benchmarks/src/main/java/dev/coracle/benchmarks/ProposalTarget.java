package dev.coracle.benchmarks;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Selects the members to which the benchmark sends its proposals. */
enum ProposalTarget {
    /** Sends all proposals to the leader. */
    LEADER("the leader"),
    /** Sends proposals to all members round-robin. Followers forward them to the leader. */
    ANY("all members in turn");

    private final String text;

    ProposalTarget(String text) {
        this.text = text;
    }

    /** Returns a description for use in the report. */
    String text() {
        return text;
    }

    /** Parses the value of the command-line option. */
    static final class Converter implements ITypeConverter<ProposalTarget> {
        @Override
        public ProposalTarget convert(String value) {
            return switch (value) {
                case "leader" -> LEADER;
                case "any" -> ANY;
                default -> throw new TypeConversionException("'" + value + "' must be leader or any");
            };
        }
    }
}
