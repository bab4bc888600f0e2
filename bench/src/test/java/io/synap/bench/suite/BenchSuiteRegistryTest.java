package io.synap.bench.suite;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.ChildProcessRegistry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchSuiteRegistryTest {
    private static final List<BenchSuiteRegistry.Entry> KV =
            List.of(BenchSuiteRegistry.findByName("kv").orElseThrow());

    @TempDir
    Path folder;

    @Test
    void scenarioInTwoSuitesIsSelectedOnce() {
        assertThat(chosen(BenchSuiteRegistry.ALL, false, "snapshot")).containsExactly("size.snapshot");
    }

    @Test
    void scenarioThatBelongsToTwoSuitesRunsInTheSuiteThatTheUserNames() {
        assertThat(chosen(BenchSuiteRegistry.ALL, false, "kv.snapshot")).containsExactly("kv.snapshot");
        assertThat(chosen(KV, false, "snapshot")).containsExactly("kv.snapshot");
    }

    @Test
    void kvSubcommandRunsRestartSnapshotAndHttpScenariosInAdditionToTheKvSuite() {
        assertThat(chosen(KV, true)).contains("kv.p16", "kv.restart", "kv.snapshot", "kv.http");
        assertThat(chosen(KV, false)).contains("kv.p16").doesNotContain("kv.restart", "kv.snapshot", "kv.http");
    }

    private List<String> chosen(List<BenchSuiteRegistry.Entry> suites, boolean everything, String... asked) {
        List<String> names = new ArrayList<>();
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            SuitePlan.Ours ours = _ -> new SynapLauncher(children, folder, List.of());
            BenchSuiteRegistry.selectRows(suites, List.of(asked), everything, children, ours)
                    .forEach((suite, rows) -> rows.forEach(each -> names.add(suite.name() + "." + each)));
        }
        return names;
    }
}
