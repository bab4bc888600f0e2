package io.synap.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.bench.system.MeasurementException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RedisBenchmarkRunnerTest {
    private static final String HEADER =
            "\"test\",\"rps\",\"avg_latency_ms\",\"min_latency_ms\",\"p50_latency_ms\",\"p95_latency_ms\"";

    @Test
    void parsesRequestsPerSecondFromSecondCsvColumn() {
        List<String> output = List.of(HEADER, "\"GET\",\"666666.69\",\"0.778\",\"0.272\",\"0.783\",\"1.135\"");

        assertThat(RedisBenchmarkRunner.parseRate(output, "GET")).isEqualTo(666_666.69);
    }

    @Test
    void parsesRateFromOutputWithoutHeader() {
        assertThat(RedisBenchmarkRunner.parseRate(List.of("\"SET\",\"1234.50\""), "SET"))
                .isEqualTo(1234.5);
    }

    @Test
    void csvOutputWithOnlyAHeaderLineIsRejected() {
        assertThatThrownBy(() -> RedisBenchmarkRunner.parseRate(List.of(HEADER), "SET"))
                .isInstanceOf(MeasurementException.class)
                .hasMessageContaining("no rate");
    }
}
