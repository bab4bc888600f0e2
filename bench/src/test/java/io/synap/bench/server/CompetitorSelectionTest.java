package io.synap.bench.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.bench.system.ChildProcessRegistry;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompetitorSelectionTest {
    @Test
    void customExecutableCanBeAddedToBuiltInCompetitors(@TempDir Path folder) {
        CompetitorSelection competitorSelection = CompetitorSelection.parse(List.of("keydb=/bin/sh", "auto"));

        assertThat(competitorSelection.respPeerNames())
                .startsWith("valkey", "redis")
                .endsWith("keydb");
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            assertThat(competitorSelection.provider("keydb", children, 1).map(BenchServerProvider::name))
                    .hasValue("keydb");
            assertThat(competitorSelection.without("keydb").provider("keydb", children, 1))
                    .isEmpty();
        }
    }

    @Test
    void invalidCompetitorNamesPathsAndCombinationsAreRejected() {
        assertThatThrownBy(() -> CompetitorSelection.parse(List.of("reddis")))
                .hasMessageContaining("unknown peer reddis; the peers are [valkey,");
        assertThatThrownBy(() -> CompetitorSelection.parse(List.of("valkey=/no/such")))
                .hasMessageContaining("no program at '/no/such'");
        assertThatThrownBy(() -> CompetitorSelection.parse(List.of("synap=/bin/sh")))
                .hasMessageContaining("is not synap");
        assertThatThrownBy(() -> CompetitorSelection.parse(List.of("../x=/bin/sh")))
                .hasMessageContaining("lower-case letters");
        assertThatThrownBy(() -> CompetitorSelection.parse(List.of("none", "redis")))
                .hasMessageContaining("cannot be combined");
    }
}
