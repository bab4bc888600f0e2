package io.synap.bench.suite;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.server.SynapSource;
import io.synap.bench.system.Children;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SuitesTest {
    private static final List<Suites.Entry> KV = List.of(Suites.named("kv").orElseThrow());

    @TempDir
    Path folder;

    @Test
    void aRowIsMeasuredOnceAlthoughTwoSuitesOfferIt() {
        assertThat(chosen(Suites.ALL, false, "snapshot")).containsExactly("size.snapshot");
    }

    @Test
    void aRowOnRequestIsMeasuredWithItsPrefixOrWithoutItsUsualSuite() {
        assertThat(chosen(Suites.ALL, false, "kv.snapshot")).containsExactly("kv.snapshot");
        assertThat(chosen(KV, false, "snapshot")).containsExactly("kv.snapshot");
    }

    @Test
    void onlyTheSubcommandMeasuresTheRowsOfOtherSuites() {
        assertThat(chosen(KV, true)).contains("kv.p16", "kv.restart", "kv.snapshot", "kv.http");
        assertThat(chosen(KV, false)).contains("kv.p16").doesNotContain("kv.restart", "kv.snapshot", "kv.http");
    }

    private List<String> chosen(List<Suites.Entry> suites, boolean everything, String... asked) {
        List<String> names = new ArrayList<>();
        try (Children children = new Children(folder)) {
            Lineup.Ours ours = _ -> new SynapSource(children, folder, List.of());
            Suites.choose(suites, List.of(asked), everything, children, ours)
                    .forEach((suite, rows) -> rows.forEach(each -> names.add(suite.name() + "." + each)));
        }
        return names;
    }
}
