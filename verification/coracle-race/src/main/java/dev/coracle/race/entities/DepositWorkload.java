package dev.coracle.race.entities;

import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkSample;
import dev.coracle.race.MeasuringLoadGenerator;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The bank accounts of a benchmark, and a workload that deposits money into them. The accounts may be implemented as
 * Coracle entities or in some other way.
 */
final class DepositWorkload {
    private static final int OPENING_IN_FLIGHT = 4096;

    private final DepositResultChecker balances;

    /** Opens the accounts. */
    DepositWorkload(int accounts, Function<String, CompletableFuture<Long>> open) {
        balances = new DepositResultChecker(accounts);
        Queue<CompletableFuture<Long>> inFlight = new ArrayDeque<>();
        for (int account = 0; account < accounts; account++) {
            inFlight.add(open.apply(DepositResultChecker.key(account)));
            if (inFlight.size() == OPENING_IN_FLIGHT) {
                inFlight.remove().join();
            }
        }
        inFlight.forEach(CompletableFuture::join);
    }

    /**
     * Returns a workload that repeatedly deposits one cent. Each deposit goes to an account that is chosen at random
     * from the first {@code accounts} accounts.
     */
    MeasuredWorkload deposits(int accounts, int inFlight, Function<String, CompletableFuture<Long>> deposit) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        MeasuringLoadGenerator meter = new MeasuringLoadGenerator(() -> deposit.apply(balances.choose(accounts))
                .whenComplete((balance, thrown) -> {
                    if (thrown == null) {
                        balances.onAnswer(balance);
                    } else {
                        failure.set(thrown);
                    }
                }));
        return time -> {
            BenchmarkSample sample = meter.measureIndependent(inFlight, time.toMillis());
            if (failure.get() != null) {
                throw new BenchmarkFailedException("a deposit has failed: " + failure.get());
            }
            balances.check();
            return sample.perSecond();
        };
    }
}
