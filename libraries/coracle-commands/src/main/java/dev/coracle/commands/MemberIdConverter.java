package dev.coracle.commands;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a member ID from the command line. If parsing fails, the error message explains that an ID is expected,
 * because users often pass an address by mistake.
 */
final class MemberIdConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
        try {
            return text.startsWith("-") ? Long.parseLong(text) : Long.parseUnsignedLong(text);
        } catch (NumberFormatException e) {
            throw new TypeConversionException(
                    "'" + text + "' is not an ID: give the number that `cluster members` prints before the address");
        }
    }
}
