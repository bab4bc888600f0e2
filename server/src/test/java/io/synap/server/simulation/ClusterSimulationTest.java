package io.synap.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.simulation.invariant.SafetyRule;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulationJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link SimulationMain} in a JVM of its own, because the simulator rewrites classes of the JDK. That JVM detects hangs itself. */
@Timeout(value = 1, unit = TimeUnit.DAYS)
class ClusterSimulationTest {
    /** A short run ends before the optimizing compiler pays. */
    private static final String C1_ONLY = "-XX:TieredStopAtLevel=1";

    private static final String OPTIONS =
            "seed seeds stage scenario window seconds cpu_seconds repeats failures trace all_rules";

    @TempDir
    Path folder;

    @Test
    void fixedSeedsOfEachStagePassAndARepeatedSeedHasTheSameTrace() throws Exception {
        assertThat(simulate(C1_ONLY, "-Dsynap.seeds=5", "-Dsynap.repeats=1", "-Dsynap.seconds=8"))
                .hasSize(6);
    }

    @Test
    @Tag("nightly")
    void seedHasTheSameTraceInAFreshJvmAsAfterOtherSeeds() throws Exception {
        long seed = Long.getLong("synap.seed", 1);
        List<String> afterOthers = simulate(C1_ONLY, "-Dsynap.seed=" + seed, "-Dsynap.seeds=12");

        assertThat(simulate(C1_ONLY, "-Dsynap.seed=" + (seed + 6), "-Dsynap.seeds=6"))
                .isEqualTo(afterOthers.subList(6, 12));
    }

    @Test
    @Tag("nightly")
    void firstRunThatLoadsAFunctionLibraryHasTheSameTraceAsItsRepetition() throws Exception {
        assertThat(simulate(C1_ONLY, "-Dsynap.seed=476724459", "-Dsynap.repeats=1", "-Dsynap.seconds=5"))
                .hasSize(2)
                .allMatch(summary -> summary.contains("libraries"));
    }

    @Test
    @Tag("nightly")
    void selectedSeedsPass() throws Exception {
        String[] options = Stream.of(OPTIONS.split(" ", -1))
                .map(name -> "synap." + name)
                .filter(property -> System.getProperty(property) != null)
                .map(property -> "-D" + property + "=" + System.getProperty(property))
                .toArray(String[]::new);

        assertThat(simulate(options)).isNotEmpty();
    }

    @Test
    @Tag("nightly")
    void runsThatHaveNotDependedOnEveryRuleFail() {
        assertThatThrownBy(() -> simulate(
                        C1_ONLY,
                        "-Dsynap.stage=windows",
                        "-Dsynap.window=revoked_http",
                        "-Dsynap.seconds=3",
                        "-Dsynap.all_rules=true"))
                .hasMessageContainingAll("no run has depended on", SafetyRule.LATE_CHUNK_IS_REFUSED.name())
                .hasMessageNotContaining(SafetyRule.REVOKED_TICKET_IS_REFUSED.name());
    }

    @ParameterizedTest
    @EnumSource
    @Tag("nightly")
    void scriptedScenarioReachesItsScheduleAndPasses(Scenario scenario) throws Exception {
        assertThat(simulate(C1_ONLY, "-Dsynap.scenario=" + scenario, "-Dsynap.seeds=8"))
                .anyMatch(summary -> summary.endsWith(Scenario.REACHED));
    }

    /** Fails unless all runs pass, and returns their summaries. */
    private List<String> simulate(String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(SimulationJvm.command(folder));
        command.addAll(SimulatedNetwork.JVM_PROPERTIES);
        command.addAll(List.of(options));
        command.add(SimulationMain.class.getName());
        Process jvm = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (BufferedReader output = jvm.inputReader()) {
            List<String> lines = output.lines().peek(System.out::println).toList();
            assertThat(jvm.waitFor())
                    .withFailMessage(() -> "the simulation has failed:\n"
                            + String.join("\n", lines.subList(Math.max(0, lines.size() - 5), lines.size())))
                    .isZero();
            return lines.stream().filter(line -> line.startsWith("passed ")).toList();
        } finally {
            jvm.destroyForcibly();
        }
    }
}
