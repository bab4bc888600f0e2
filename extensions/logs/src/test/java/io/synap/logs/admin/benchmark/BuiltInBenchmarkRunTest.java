package io.synap.logs.admin.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuiltInBenchmarkRunTest {
    private static BuiltInBenchmarkRun.Result result(long perSecond) {
        return new BuiltInBenchmarkRun.Result("kv.get", 1, perSecond, 1, 1, 1, null, null, null);
    }

    private static BuiltInBenchmarkRun run(
            String id, String status, int clients, BuiltInBenchmarkRun.Result... results) {
        return new BuiltInBenchmarkRun(id, status, 0, List.of("kv"), clients, 64, 2000, List.of(results), null);
    }

    @ParameterizedTest
    @CsvSource({"500,-50,ok", "1199,19.9,ok", "1200,20,warning", "1250,25,regression", "1500,50,critical"})
    void benchmarkIsRatedByHowMuchSlowerItIsThanThePreviousRun(long before, double slower, String verdict) {
        BuiltInBenchmarkRun.Result compared = result(1000).comparedTo("a", result(before));
        assertThat(compared.slowerPercent()).isEqualTo(slower);
        assertThat(compared.verdict()).isEqualTo(verdict);
    }

    @Test
    void baselineIsLatestCompletedRunWithSameSettings() {
        List<BuiltInBenchmarkRun> earlier = List.of(
                run("cancelled", BuiltInBenchmarkRun.CANCELLED, 1, result(1)),
                run("more clients", BuiltInBenchmarkRun.COMPLETED, 2, result(1)),
                run("other family", BuiltInBenchmarkRun.COMPLETED, 1),
                run("same", BuiltInBenchmarkRun.COMPLETED, 1, result(1)),
                run("older", BuiltInBenchmarkRun.COMPLETED, 1, result(1)));
        BuiltInBenchmarkRun compared =
                run("this", BuiltInBenchmarkRun.RUNNING, 1).withResult(result(1), earlier);
        assertThat(compared.results().getFirst().comparedWith()).isEqualTo("same");
    }
}
