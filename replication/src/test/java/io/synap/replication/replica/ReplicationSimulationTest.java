package io.synap.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.SeededTestRunner;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ReplicationSimulationTest {
    private static final int SEEDS = TestEffort.of(4, 15);
    private static final int SEEDS_WITH_HISTORY = TestEffort.of(1, 2);
    private static final int SEEDS_FOR_A_BUG = 400;

    /** Runs a simulation and returns its most recent events. */
    private static List<String> run(long seed, PlantedBug bug) {
        return run(seed, bug, false);
    }

    private static List<String> run(long seed, PlantedBug bug, boolean seals) {
        try (ReplicationSimulation simulation = new ReplicationSimulation(seed, bug, seals)) {
            simulation.run();
            return simulation.events();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void replicasStayConsistentWithPrimaryUnderRandomFaults() {
        SeededTestRunner.run(SEEDS, seed -> run(seed, PlantedBug.NONE));
    }

    @Test
    void everyReplicaHasSegmentFilesOfAllStreamEventsOffloadedToDisk() {
        SeededTestRunner.run(SEEDS_WITH_HISTORY, seed -> run(seed, PlantedBug.NONE, true));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void simulationDetectsInjectedBugs(PlantedBug bug) {
        assertThatThrownBy(() -> {
                    for (long seed = 0; seed < SEEDS_FOR_A_BUG; seed++) {
                        run(seed, bug);
                    }
                })
                .as("no seed finds %s", bug)
                .isInstanceOf(AssertionError.class)
                .hasMessageFindingMatch(bug.finding);
    }

    @Test
    void fullSyncBetweenReplicasStaysConsistentAfterBothLoseDisks() {
        run(1_337, PlantedBug.NONE);
    }

    @Test
    void simulationIsDeterministicForSameSeed() {
        assertThat(run(7, PlantedBug.NONE)).isNotEmpty().isEqualTo(run(7, PlantedBug.NONE));
    }
}
