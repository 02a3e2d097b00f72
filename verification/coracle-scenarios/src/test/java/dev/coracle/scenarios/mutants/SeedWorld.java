package dev.coracle.testkit.mutants;

import dev.coracle.testkit.FirstStartScenario;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.LeadershipSimulation;
import dev.coracle.testkit.LostMemberSimulation;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.Violation;

/**
 * Runs inside a copy of the project, which has its own class loader. Its methods therefore use only types of the JDK.
 */
public final class SeedWorld {
    private SeedWorld() {}

    /** Runs one seed, and returns the name of the broken invariant, or the empty string if none is broken. */
    public static String run(long seed, String kind) {
        try {
            if (kind.equals("removal")) {
                LostMemberSimulation.run(seed);
                return "";
            }
            if (kind.equals("leadership")) {
                LeadershipSimulation.run(seed);
                return "";
            }
            if (kind.equals("files")) {
                FirstStartScenario.run(seed);
                return "";
            }
            Simulation<?, ?, ?> simulation = switch (kind) {
                case "store" -> Simulation.ofSharedStructures();
                case "disk" -> Simulation.ofRegistersOnDisk();
                case "pods" -> Simulation.ofPods();
                case "hosts" -> Simulation.ofHosts();
                case "placement" -> Simulation.ofPlacement();
                case "bank" -> Simulation.ofBank();
                case "effects" -> Simulation.ofEffects();
                default -> Simulation.ofRegisters();
            };
            simulation.run(seed);
            return "";
        } catch (LostMemberSimulation.BrokenPromise found) {
            return found.promise.name();
        } catch (LeadershipSimulation.BrokenPromise found) {
            return found.promise.name();
        } catch (Violation found) {
            if (found.invariant() == Invariant.SIMULATION) {
                throw new IllegalStateException(found);
            }
            return found.invariant().name();
        }
    }
}
