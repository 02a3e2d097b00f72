package dev.coracle.internal.requests.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.StopReason;
import dev.coracle.node.StorageException;
import org.junit.jupiter.api.Test;

class MemberLifecycleTest {
    private final MemberLifecycle lifecycle = new MemberLifecycle(reason -> {});

    @Test
    void theFilesOfAMemberThatRunsOrWasClosedAreNotSuspected() {
        assertThat(lifecycle.suspectsFiles()).isFalse();
        lifecycle.stop(new StopReason(StopReason.Kind.CLOSED, "closed", null));
        assertThat(lifecycle.suspectsFiles()).isFalse();
    }

    @Test
    void theFilesAreNotSuspectedIfACommandThrewFirst() {
        lifecycle.failAtCommand("any words", new ArithmeticException());
        lifecycle.fail(new StorageException("damaged"));
        assertThat(lifecycle.suspectsFiles()).isFalse();
    }

    @Test
    void theFilesAreSuspectedIfTheyFailedFirst() {
        lifecycle.fail(new StorageException("damaged"));
        lifecycle.failAtCommand("any words", new ArithmeticException());
        assertThat(lifecycle.suspectsFiles()).isTrue();
    }
}
