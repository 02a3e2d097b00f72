package dev.coracle.scenarios.mutants;

import dev.coracle.scenarios.ChangedRuleScenario;
import dev.coracle.scenarios.CleanRestartScenario;
import dev.coracle.scenarios.ConsistencySimulation;
import dev.coracle.scenarios.DeletedRecipientScenario;
import dev.coracle.scenarios.FirstStartScenario;
import dev.coracle.scenarios.InitialCheckpointScenario;
import dev.coracle.scenarios.LeaderProposalScenario;
import dev.coracle.scenarios.LeadershipSimulation;
import dev.coracle.scenarios.LevelRaiseScenario;
import dev.coracle.scenarios.LostMemberSimulation;
import dev.coracle.scenarios.NewCommandScenario;
import dev.coracle.scenarios.Scenarios;
import dev.coracle.testkit.Invariant;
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
            if (kind.equals("consistency")) {
                ConsistencySimulation.run(seed);
                return "";
            }
            if (kind.equals("commands")) {
                NewCommandScenario.run(seed);
                return "";
            }
            if (kind.equals("proposals")) {
                LeaderProposalScenario.run(seed);
                return "";
            }
            if (kind.equals("rules")) {
                ChangedRuleScenario.run(seed);
                return "";
            }
            if (kind.equals("level")) {
                LevelRaiseScenario.run(seed);
                return "";
            }
            if (kind.equals("deletion")) {
                DeletedRecipientScenario.run(seed);
                return "";
            }
            if (kind.equals("late-deletion")) {
                DeletedRecipientScenario.runWithLateDeletion(seed);
                return "";
            }
            if (kind.equals("lost-receipt")) {
                DeletedRecipientScenario.runWithLostReceipt(seed);
                return "";
            }
            if (kind.equals("restarts")) {
                CleanRestartScenario.run(seed);
                return "";
            }
            if (kind.equals("files")) {
                FirstStartScenario.run(seed);
                return "";
            }
            if (kind.equals("imports")) {
                InitialCheckpointScenario.run(seed);
                return "";
            }
            Simulation<?, ?, ?> simulation = switch (kind) {
                case "store" -> Scenarios.ofSharedStructures();
                case "disk" -> Scenarios.ofRegistersOnDisk();
                case "pods" -> Scenarios.ofPods();
                case "hosts" -> Scenarios.ofHosts();
                case "placement" -> Scenarios.ofPlacement();
                case "bank" -> Scenarios.ofBank();
                case "effects" -> Scenarios.ofEffects();
                default -> Scenarios.ofRegisters();
            };
            simulation.run(seed);
            return "";
        } catch (LostMemberSimulation.BrokenPromise found) {
            return found.promise.name();
        } catch (LeadershipSimulation.BrokenPromise found) {
            return found.promise.name();
        } catch (ConsistencySimulation.BrokenPromise found) {
            return found.promise.name();
        } catch (Violation found) {
            if (found.invariant() == Invariant.SIMULATION) {
                throw new IllegalStateException(found);
            }
            return found.invariant().name();
        }
    }
}
