package io.synap.bench.suite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.bench.report.Figure;
import io.synap.bench.report.Footprint;
import io.synap.bench.report.RowResult;
import io.synap.bench.server.Peers;
import io.synap.bench.server.RedisSource;
import io.synap.bench.system.Children;
import io.synap.bench.system.Tools;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class RunnerTest {
    /** Redis stands in for Synap, which this module cannot start. */
    @Test
    void aPeerThatFailsDoesNotCostTheOtherFigures(@TempDir Path folder) throws InterruptedException {
        assumeTrue(Tools.installed(RedisSource.PROGRAM));
        Peers peers = Peers.parse(List.of(
                "broken=/bin/false", "valkey=" + Tools.find(RedisSource.PROGRAM).orElseThrow()));
        List<RowResult> rows;
        try (Children children = new Children(folder)) {
            Request request = new Request(1, true, 1_000L, 1, 1_000, 1);
            Runner runner =
                    new Runner(children, _ -> new RedisSource(children), request, new PrintWriter(new StringWriter()));
            rows = runner.run(Suites.named("kv").orElseThrow(), List.of("restart"), peers)
                    .rows();
        }

        assertThat(rows).extracting(RowResult::row).containsExactly("restart", "restart with broken");
        assertThat(rows.getLast()).isInstanceOf(RowResult.Failed.class);
        RowResult.Measured measured = (RowResult.Measured) rows.getFirst();
        assertThat(measured.figures()).extracting(Figure::id).contains("restart.valkey.loaded");
        assertThat(measured.footprints()).extracting(Footprint::server).containsExactly("redis", "valkey");
        assertThat(measured.footprints())
                .allMatch(each ->
                        each.residentBytesMax() > 1_000_000 && each.diskBytes() > 50_000 && each.pauses() == null);
    }
}
