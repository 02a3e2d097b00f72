package dev.coracle.internal.foundation.application;

import dev.coracle.Usage;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.extension.WarningSource;
import java.util.List;

/**
 * Wraps a state machine's reports of warnings and resource usage. An exception from the state machine is reported as a
 * warning or logged, and does not stop the member.
 */
public record ExceptionCatchingWarningSource(WarningSource source, MemberLogger log) implements WarningSource {
    @Override
    public List<String> warnings() {
        try {
            return ApplicationCodeInvoker.call(machine -> List.copyOf(machine.warnings()), source);
        } catch (ApplicationCodeInvoker.FailedException e) {
            return List.of("the warnings() of its state machine threw " + e.getMessage());
        }
    }

    @Override
    public List<Usage> usage() {
        try {
            return ApplicationCodeInvoker.call(machine -> List.copyOf(machine.usage()), source);
        } catch (ApplicationCodeInvoker.FailedException e) {
            e.log(log.named("the usage() of the state machine threw"));
            return List.of();
        }
    }
}
