package io.synap.logs.query.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.query.index.ProjectCoverage.Slice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LogIndexCatalogTest {
    private static final List<String> PROJECTS = List.of("shop", "bank", "mail");

    @Test
    void hardDeleteRewritesOnlyItsProjectsPartitionsAndAPassOneAtATime(@TempDir Path folder) throws IOException {
        try (LogIndexCatalog catalog = new LogIndexCatalog(folder, 64 << 20, 1000)) {
            for (String project : PROJECTS) {
                Slice slice = catalog.findOrCreateSlice(project, /* day= */ PROJECTS.indexOf(project), 0);
                catalog.putSlice(project, slice);
                catalog.getOrOpenWriter(slice.partition()).delete(project, 0, 1);
            }

            catalog.expunge("bank");
            assertThat(PROJECTS).filteredOn(catalog::hasDeletedText).containsExactly("shop", "mail");

            assertThat(catalog.expungeNext()).isTrue();
            assertThat(PROJECTS).filteredOn(catalog::hasDeletedText).containsExactly("mail");
            assertThat(catalog.expungeNext()).isTrue();
            assertThat(PROJECTS).filteredOn(catalog::hasDeletedText).isEmpty();
            assertThat(catalog.expungeNext()).isFalse();
            catalog.closeReaders();
        }
    }
}
